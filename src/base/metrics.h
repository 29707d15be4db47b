/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * metrics: counters, gauges and histograms, and their export in Prometheus' format.
 *
 *   msk_metrics_start(families) ─▶ msk_metric_add(), _set(), _observe() … ─▶ msk_metrics_text()
 *
 * A family is a static row beside the module that updates it. Updates do nothing until
 * msk_metrics_start() is called, so modules need not check whether metrics are enabled.
 *
 * Threads: any; one lock is held for the time of a look-up.
 * Source: Prometheus, "Exposition formats", text format 0.0.4; "Metric and label naming".
 */

#include <glib.h>
#include <stdbool.h>
#include <stdint.h>

typedef enum { MSK_METRIC_COUNTER, MSK_METRIC_GAUGE, MSK_METRIC_HISTOGRAM } MskMetricType;

#define MSK_METRIC_MAX_LABELS 6

/* The limit for one family. Without it, a label whose values come from outside could exhaust the
 * memory. */
#define MSK_METRIC_MAX_SERIES 256
/* The same for a family that is replaced as a whole, and may have some series for each host. */
#define MSK_METRIC_MAX_ROWS 10000

typedef struct {
    const char *name; /* [a-z_]+, "masakari_" first; a counter's ends in "_total" */
    MskMetricType type;
    const char *help;                          /* one sentence without its final dot */
    const char *labels[MSK_METRIC_MAX_LABELS]; /* names; NULL: none */
    const double *bounds;                      /* of a histogram: upper bounds, ascending */
    size_t n_bounds;
} MskMetricFamily;

/* Histogram bounds in seconds, for request durations and for recovery durations. */
extern const double msk_metric_request_bounds[12];
extern const double msk_metric_recovery_bounds[14];

/** MSK_METRIC_BOUNDS: the two fields of a histogram's row. */
#define MSK_METRIC_BOUNDS(array) .bounds = (array), .n_bounds = G_N_ELEMENTS(array)

/**
 * msk_metrics_start: registers metric families. Call it once for each table, before any thread
 * updates the metrics.
 * @families: (static) those without labels start at 0.
 */
void msk_metrics_start(const MskMetricFamily *families, size_t n_families);

/** msk_metrics_stop: frees all metrics, at shutdown and in tests. */
void msk_metrics_stop(void);

/** msk_metrics_are_on: lets callers skip values that are expensive to compute. */
bool msk_metrics_are_on(void);

/**
 * msk_metric_add: to a counter or gauge.
 * @family: (static) ignored unless it is registered.
 * @first, @second: (nullable) values of its labels, UTF-8; NULL where it has none.
 */
void msk_metric_add(const MskMetricFamily *family, double value, const char *first,
                    const char *second);

/** msk_metric_set: sets a gauge, or a counter that is counted elsewhere; labels as above. */
void msk_metric_set(const MskMetricFamily *family, double value, const char *first,
                    const char *second);

/** msk_metric_forget: removes all series of a family with labels, whose objects may be gone. */
void msk_metric_forget(const MskMetricFamily *family);

typedef struct {
    const char *labels[MSK_METRIC_MAX_LABELS]; /* values, any bytes; NULL is empty */
    double value;
} MskMetricRow;

/**
 * msk_metric_replace: replaces all series of a gauge with labels in one step, so that no scrape
 * misses one that stays.
 * @rows: (element-type MskMetricRow) the most important first. Those beyond MSK_METRIC_MAX_ROWS are
 *   left out, and so is one whose labels an earlier row has.
 */
void msk_metric_replace(const MskMetricFamily *family, const GArray *rows);

/** msk_metric_observe: one value of a histogram; negative ones count as 0; labels as above. */
void msk_metric_observe(const MskMetricFamily *family, double value, const char *first,
                        const char *second);

/** msk_metrics_text: Returns: (transfer full) all families, each with HELP and TYPE. */
GString *msk_metrics_text(void);
