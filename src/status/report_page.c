/* SPDX-License-Identifier: Apache-2.0 */
#include "status/report_page.h"

#include <math.h>
#include <stdarg.h>
#include <string.h>

/* So that a page of a bad week stays readable, and a browser can show it. */
#define MAX_DRAWN    100 /* notifications */
#define MAX_TO_DO    50
#define MAX_SERVERS  40 /* of one try; if there are more: */
#define MAX_SLOWEST  10 /* of those that did not fail */
#define MAX_MESSAGES 200
#define MAX_TEXT     600 /* characters of a message */

#define DAY_AND_TIME "%-d %b %Y, %H:%M:%S"
#define MIN_WIDTH    0.6 /* percent, so that a step that took no time is visible */

struct MskReportPage {
    int64_t since_us;
    int64_t until_us;
    int64_t now_us;
    GString *timelines;
    GString *to_do;
    GString *marks;        /* in the overview of the period */
    GString *failed_marks; /* above the others */
    GArray *back_after_us;
    unsigned n;
    unsigned n_hosts;
    unsigned n_vms;
    unsigned n_processes;
    unsigned n_servers;
    unsigned n_to_do;
    unsigned n_running;
};

static const char *const span_classes[MSK_N_SPAN_STATES] = {
    [MSK_SPAN_DONE] = "done",       [MSK_SPAN_RUNNING] = "running", [MSK_SPAN_WAITING] = "held",
    [MSK_SPAN_IGNORED] = "ignored", [MSK_SPAN_FAILED] = "failed",
};

/* The word and the colour for a notification's status. */
typedef struct {
    const char *word;
    const char *class;
} Status;

static const Status statuses[MSK_N_NOTIFICATION_STATUSES] = {
    [MSK_NOTIFICATION_NEW] = {"waiting for an engine", "held"},
    [MSK_NOTIFICATION_RUNNING] = {"under way", "running"},
    [MSK_NOTIFICATION_ERROR] = {"failed, will be tried again", "failed"},
    [MSK_NOTIFICATION_FAILED] = {"failed", "failed"},
    [MSK_NOTIFICATION_IGNORED] = {"nothing to do", "ignored"},
    [MSK_NOTIFICATION_FINISHED] = {"recovered", "done"},
};

/* For an instance that the engine deliberately did not start; its message gives the reason. */
static const Status left_alone = {"left alone", "held"};

static const Status *
status_of(const MskTimeline *timeline)
{
    MskNotificationStatus status = timeline->notification->status;
    bool has_reason = timeline->message != NULL && *timeline->message != '\0';

    return timeline->is_left_alone || (status == MSK_NOTIFICATION_IGNORED && has_reason)
               ? &left_alone
               : &statuses[status];
}

static const char style[] =
    ":root{color-scheme:light dark;--page:#f4f5f7;--card:#fff;--ink:#1a1e24;--soft:#5a6472;"
    "--line:#e2e5ea;--step:#7b8798;--done:#1b8658;--running:#2767d8;--held:#c27c00;"
    "--failed:#c8352b;--ignored:#7b8594}"
    "@media screen and "
    "(prefers-color-scheme:dark){:root{--page:#0e1115;--card:#171b21;--ink:#e9ecf0;"
    "--soft:#9da7b4;--line:#2b313a;--step:#8490a2;--done:#45bd85;--running:#6ca4ff;--held:#eeb02c;"
    "--failed:#ff7a6c;--ignored:#8d98a7}}"
    "*{box-sizing:border-box}"
    "body{margin:0 auto;max-width:72rem;padding:2rem 1.25rem;background:var(--page);"
    "color:var(--ink);font:.94rem/1.5 system-ui,-apple-system,'Segoe UI',Roboto,'DejaVu Sans',"
    "sans-serif;overflow-wrap:anywhere;font-variant-numeric:tabular-nums}"
    "h1{font-size:1.7rem;line-height:1.2;margin:0}h2{font-size:1.15rem;margin:0;line-height:1.35}"
    "h3{font-size:.95rem;margin:1.5rem 0 .25rem}p{margin:.35rem 0}a{color:inherit}"
    "small code{white-space:nowrap}code{font:.86em ui-monospace,'DejaVu Sans Mono',monospace}"
    ".soft,small{color:var(--soft)}small{font-size:.84rem;font-weight:400}"
    ".card{background:var(--card);border:1px solid var(--line);border-radius:12px;"
    "padding:1.1rem 1.25rem;margin:1rem 0}"
    ".figures{display:grid;grid-template-columns:repeat(auto-fit,minmax(11rem,1fr));gap:1rem;"
    "margin:1.5rem 0 1rem}.figures .card{margin:0}"
    ".figures b{display:block;font-size:1.9rem;line-height:1.25;font-weight:650}"
    ".to-do{border-left:4px solid var(--failed)}.to-do li{margin:.7rem 0}.to-do ul{padding-left:"
    "1.1rem;margin:.5rem 0 0}"
    ".head{display:flex;flex-wrap:wrap;gap:.35rem .75rem;align-items:baseline;"
    "justify-content:space-between}"
    ".pill{font-size:.82rem;font-weight:600;white-space:nowrap;color:var(--c);border:1.5px solid "
    "var(--c);border-radius:99px;padding:.05rem .65rem}"
    ".done{--c:var(--done)}.running{--c:var(--running)}.held{--c:var(--held)}"
    ".failed{--c:var(--failed)}.ignored{--c:var(--ignored)}.step{--c:var(--step)}"
    ".tone{color:var(--c)}"
    "table{width:100%;border-collapse:collapse;table-layout:fixed;margin-top:.75rem}"
    "th,td{text-align:left;vertical-align:top;padding:.28rem 0;font-weight:400}"
    "th:first-child{width:31%;padding-right:1rem}th:last-child,td:last-child{width:6.4rem;"
    "text-align:right}"
    "th small{margin-left:.45rem;display:inline-block}"
    ".time{background:linear-gradient(90deg,var(--line) 1px,transparent 1px) 0 0/var(--grid) 100%;"
    "border-right:1px solid var(--line)}"
    ".axis{position:relative;height:1.7rem}.axis span{position:absolute;font-size:.76rem;"
    "color:var(--soft);padding-left:.25rem;white-space:nowrap}"
    "svg{display:block;width:100%;height:22px;overflow:visible}rect{fill:var(--c)}"
    ".wait{fill:var(--line)}.area{fill:var(--done);opacity:.25}"
    ".curve{fill:none;stroke:var(--done);stroke-width:2;vector-effect:non-scaling-stroke}"
    ".curve-row svg{height:90px}.why{font-size:.86rem;padding:0 .5rem .3rem 0;"
    "background:var(--card);margin:0;color:var(--soft)}"
    ".overview svg{height:34px}.overview circle{fill:var(--c);stroke:var(--card);stroke-width:2}"
    ".overview line{stroke:var(--line);stroke-width:2}.ends{display:flex;"
    "justify-content:space-between}"
    "summary{cursor:pointer;color:var(--soft);margin-top:.8rem}details ol{list-style:none;"
    "padding:0;font-size:.86rem}details li{margin:.3rem 0}"
    ".read{position:absolute;width:1px;height:1px;overflow:hidden;clip-path:inset(50%);"
    "white-space:nowrap}"
    "@media(max-width:640px){body{padding:1.1rem .7rem}.card{padding:.9rem .85rem}"
    ".figures{grid-template-columns:1fr 1fr;gap:.6rem}.figures b{font-size:1.45rem}"
    "table,thead,tbody{display:block}tr{display:grid;grid-template-columns:1fr auto;gap:0 .75rem;"
    "padding:.25rem 0}th:first-child,th:last-child,td:last-child{width:auto;padding:.1rem 0}"
    ".time{grid-column:1/-1;grid-row:2;padding:0}thead th:not(.time){display:none}"
    "svg{height:18px}}"
    "@media "
    "print{:root{color-scheme:light;font-size:12px}body{background:#fff;max-width:none;padding:0}"
    "*{print-color-adjust:exact;-webkit-print-color-adjust:exact}"
    ".card{break-inside:avoid-page}tr{break-inside:avoid}}";

/* Appends to @html; each text that is put in is escaped, also for attributes. */
static void G_GNUC_PRINTF(2, 3) add(GString *html, const char *format, ...)
{
    va_list args;

    va_start(args, format);
    g_autofree char *text = g_markup_vprintf_escaped(format, args);

    va_end(args);
    g_string_append(html, text);
}

/* Appends text from a user or the engine, truncated to MAX_TEXT. */
static void
add_text(GString *html, const char *text)
{
    if (g_utf8_strlen(text, -1) <= MAX_TEXT) {
        add(html, "<bdi>%s</bdi>", text);
        return;
    }
    g_autofree char *begin = g_utf8_substring(text, 0, MAX_TEXT);

    add(html, "<bdi>%s…</bdi>", begin);
}

static void
add_moment(GString *html, int64_t time_us, const char *format)
{
    g_autofree char *text = msk_moment_text(time_us, format);
    g_autoptr(GDateTime) utc = g_date_time_new_from_unix_utc(time_us / G_USEC_PER_SEC);
    g_autofree char *machine = utc != NULL ? g_date_time_format(utc, "%Y-%m-%dT%H:%M:%SZ") : NULL;

    add(html, "<time datetime=\"%s\">%s</time>", machine != NULL ? machine : "", text);
}

/* ---- a timeline -------------------------------------------------------------------------- */

typedef struct {
    int64_t start_us;
    int64_t length_us;
    int64_t tick_us;
} Axis;

static Axis
new_axis(int64_t start_us, int64_t end_us)
{
    static const int64_t ticks_s[] = {1,   2,    5,    10,   20,   30,    60,    120,   300,
                                      600, 1200, 1800, 3600, 7200, 10800, 21600, 43200, 86400};
    Axis axis = {.start_us = start_us, .length_us = MAX(end_us - start_us, G_USEC_PER_SEC)};
    size_t i = 0;

    while (i + 1 < G_N_ELEMENTS(ticks_s) && ticks_s[i] * G_USEC_PER_SEC * 5 < axis.length_us) {
        i++;
    }
    axis.tick_us = ticks_s[i] * G_USEC_PER_SEC;
    while (axis.tick_us * 5 < axis.length_us) {
        axis.tick_us *= 2;
    }
    return axis;
}

static double
percent(const Axis *axis, int64_t time_us)
{
    double part = (double) (time_us - axis->start_us) * 100.0 / (double) axis->length_us;

    return CLAMP(part, 0.0, 100.0);
}

static void
add_axis(GString *html, const Axis *axis)
{
    g_autofree char *start = msk_moment_text(axis->start_us, "%H:%M:%S");

    add(html,
        "<table role=\"table\" style=\"--grid:%.3f%%\"><thead role=\"rowgroup\"><tr role=\"row\">"
        "<th role=\"columnheader\"><span class=\"read\">Step or instance</span></th>"
        "<th role=\"columnheader\" class=\"time\"><div class=\"axis\"><span>%s</span>",
        (double) axis->tick_us * 100.0 / (double) axis->length_us, start);
    for (int64_t at_us = axis->tick_us; at_us * 100 < axis->length_us * 92;
         at_us += axis->tick_us) {
        int64_t seconds = at_us / G_USEC_PER_SEC;
        g_autofree char *after = seconds < 60 ? g_strdup_printf("+%d s", (int) seconds)
                                 : seconds < 3600
                                     ? g_strdup_printf("+%g min", (double) seconds / 60)
                                     : g_strdup_printf("+%g h", (double) seconds / 3600);

        add(html, "<span style=\"left:%.2f%%\">%s</span>", percent(axis, axis->start_us + at_us),
            after);
    }
    g_string_append(html, "</div></th><th role=\"columnheader\"><small>took</small></th></tr>"
                          "</thead><tbody role=\"rowgroup\">");
}

/* @waited_from_us: a thin line leads from there to the bar; 0: none. */
static void
add_bar(GString *html, const Axis *axis, const MskSpan *span, const char *class,
        int64_t waited_from_us, int64_t now_us)
{
    int64_t end_us = span->end_us != 0 ? span->end_us : now_us;
    double width = MAX(percent(axis, end_us) - percent(axis, span->start_us), MIN_WIDTH);
    double x = MIN(percent(axis, span->start_us), 100.0 - width);
    g_autofree char *from = msk_moment_text(span->start_us, "%H:%M:%S");
    g_autofree char *to = span->end_us != 0 ? msk_moment_text(span->end_us, "%H:%M:%S")
                                            : g_strdup("now (still running)");

    g_string_append(html, "<svg aria-hidden=\"true\">");
    if (waited_from_us != 0 && x > percent(axis, waited_from_us)) {
        add(html, "<rect class=\"wait\" x=\"%.2f%%\" y=\"45%%\" width=\"%.2f%%\" height=\"10%%\"/>",
            percent(axis, waited_from_us), x - percent(axis, waited_from_us));
    }
    add(html,
        "<rect class=\"%s\" x=\"%.2f%%\" y=\"20%%\" width=\"%.2f%%\" height=\"60%%\" rx=\"3\"/>"
        "</svg><span class=\"read\">from %s to %s</span>",
        class, x, width, from, to);
}

static void
add_row(GString *html, const Axis *axis, const MskSpan *span, bool is_server, int64_t now_us)
{
    const char *class =
        !is_server && span->state == MSK_SPAN_DONE ? "step" : span_classes[span->state];
    g_autofree char *took =
        span->start_us == 0
            ? g_strdup("not begun")
            : msk_duration_text((span->end_us != 0 ? span->end_us : now_us) - span->start_us);

    add(html, "<tr role=\"row\"><th role=\"rowheader\" scope=\"row\"><bdi title=\"%s\">%s</bdi>",
        span->uuid != NULL ? span->uuid : span->name, span->name);
    if (span->from != NULL && span->to != NULL) {
        add(html, "<small><bdi>%s</bdi> → <bdi>%s</bdi></small>", span->from, span->to);
    }
    g_string_append(html, "</th><td role=\"cell\" class=\"time\">");
    if (span->start_us != 0) {
        add_bar(html, axis, span, class, is_server ? axis->start_us : 0, now_us);
    }
    if (span->note != NULL && *span->note != '\0') {
        g_string_append(html, "<p class=\"why\">");
        add_text(html, span->note);
        g_string_append(html, "</p>");
    }
    add(html, "</td><td role=\"cell\">%s%s</td></tr>",
        span->state == MSK_SPAN_FAILED ? "failed, " : "", took);
}

static int
compare_times(const void *a, const void *b)
{
    int64_t left = *(const int64_t *) a;
    int64_t right = *(const int64_t *) b;

    return left < right ? -1 : left > right ? 1 : 0;
}

/* How many servers were back at each moment. */
static void
add_curve(GString *html, const Axis *axis, const GPtrArray *servers)
{
    g_autoptr(GArray) ends = g_array_new(FALSE, FALSE, sizeof(int64_t));
    g_autoptr(GString) path = g_string_new("M0 100");
    double last_x = 0.0;

    for (unsigned i = 0; i < servers->len; i++) {
        const MskSpan *span = g_ptr_array_index(servers, i);

        if (span->state == MSK_SPAN_DONE) {
            g_array_append_val(ends, span->end_us);
        }
    }
    g_array_sort(ends, compare_times);
    for (unsigned i = 0; i < ends->len; i++) {
        double x = percent(axis, g_array_index(ends, int64_t, i)) * 10;

        if (x - last_x >= 4.0 || i + 1 == ends->len) {
            g_string_append_printf(path, "H%.0fV%.1f", x, 100.0 - 100.0 * (i + 1) / servers->len);
            last_x = x;
        }
    }
    g_string_append(path, "H1000");
    add(html,
        "<tr role=\"row\" class=\"curve-row\"><th role=\"rowheader\" scope=\"row\">Instances back"
        "<small>%u of %u</small></th><td role=\"cell\" class=\"time\"><svg viewBox=\"0 0 1000 "
        "100\" "
        "preserveAspectRatio=\"none\" aria-hidden=\"true\"><path class=\"area\" d=\"%sV100Z\"/>"
        "<path class=\"curve\" d=\"%s\"/></svg></td><td role=\"cell\"></td></tr>",
        ends->len, servers->len, path->str, path->str);
}

/* What failed first, then what has not ended, then the slowest. */
static int
compare_interest(const void *a, const void *b)
{
    const MskSpan *left = *(MskSpan *const *) a;
    const MskSpan *right = *(MskSpan *const *) b;

    if ((left->state == MSK_SPAN_FAILED) != (right->state == MSK_SPAN_FAILED)) {
        return left->state == MSK_SPAN_FAILED ? -1 : 1;
    }
    if ((left->end_us == 0) != (right->end_us == 0)) {
        return left->end_us == 0 ? -1 : 1;
    }
    return left->end_us > right->end_us ? -1 : left->end_us < right->end_us ? 1 : 0;
}

static void
add_servers(GString *html, const Axis *axis, const GPtrArray *servers, int64_t now_us)
{
    g_autoptr(GPtrArray) shown = g_ptr_array_sized_new(servers->len);

    for (unsigned i = 0; i < servers->len; i++) {
        g_ptr_array_add(shown, g_ptr_array_index(servers, i));
    }
    if (servers->len > MAX_SERVERS) {
        add_curve(html, axis, servers);
        g_ptr_array_sort(shown, compare_interest);
    }
    for (unsigned i = 0, n_others = 0; i < shown->len && i < MAX_SERVERS; i++) {
        const MskSpan *span = g_ptr_array_index(shown, i);

        n_others += span->state != MSK_SPAN_FAILED ? 1 : 0;
        if (servers->len <= MAX_SERVERS || n_others <= MAX_SLOWEST) {
            add_row(html, axis, span, true, now_us);
        }
    }
}

static void
add_messages(GString *html, const MskTry *try)
{
    if (try->messages->len == 0) {
        return;
    }
    g_string_append(html, "<details><summary>Engine messages</summary><ol>");
    for (unsigned i = 0; i < MIN(try->messages->len, MAX_MESSAGES); i++) {
        const MskSpan *message = g_ptr_array_index(try->messages, i);

        g_string_append(html, "<li><small>");
        add_moment(html, message->start_us, "%H:%M:%S");
        g_string_append(html, "</small> ");
        add_text(html, message->name);
        g_string_append(html, "</li>");
    }
    if (try->messages->len > MAX_MESSAGES) {
        add(html, "<li>%u more are not shown.</li>", try->messages->len - MAX_MESSAGES);
    }
    g_string_append(html, "</ol></details>");
}

static void
add_try(const MskReportPage *self, const MskTimeline *timeline, unsigned number)
{
    GString *html = self->timelines;
    const MskTry *try = g_ptr_array_index(timeline->tries, number);
    int64_t start_us = try->start_us != 0 ? try->start_us : timeline->reported_us;
    int64_t end_us = try->end_us != 0 ? try->end_us : self->now_us;

    if (number == 0) {
        start_us = MIN(start_us, timeline->reported_us);
    }
    if (timeline->tries->len > 1) {
        add(html, "<h3>Try %u ", number + 1);
        g_string_append(html, "<small>");
        add_moment(html, start_us, DAY_AND_TIME);
        g_string_append(html, "</small></h3>");
    }
    Axis axis = new_axis(start_us, end_us);

    add_axis(html, &axis);
    for (unsigned i = 0; i < try->steps->len; i++) {
        add_row(html, &axis, g_ptr_array_index(try->steps, i), false, self->now_us);
    }
    add_servers(html, &axis, try->servers, self->now_us);
    g_string_append(html, "</tbody></table>");
    if (try->servers->len > MAX_SERVERS) {
        add(html,
            "<p class=\"soft\">Of these %u instances, those that failed and the slowest are shown, "
            "up to %d. All are at GET /v1/notifications/%s/vmoves.</p>",
            try->servers->len, MAX_SERVERS, timeline->notification->uuid);
    }
    add_messages(html, try);
}

/* ---- a notification ---------------------------------------------------------------------- */

static void
add_result(GString *html, const MskTimeline *timeline)
{
    int64_t last_us = 0;

    for (unsigned i = 0; i < timeline->back_after_us->len; i++) {
        last_us = MAX(last_us, g_array_index(timeline->back_after_us, int64_t, i));
    }
    if (timeline->n_servers > 0) {
        g_autofree char *after = msk_duration_text(last_us);

        add(html, "<p>%u of %u instance%s back", timeline->n_back, timeline->n_servers,
            timeline->n_servers == 1 ? "" : "s");
        if (timeline->n_back > 0) {
            add(html, ", %s %s after the notification", timeline->n_back == 1 ? "" : "the last",
                after);
        }
        g_string_append(html, ".</p>");
    }
    if (timeline->message != NULL && *timeline->message != '\0') {
        g_string_append(html, "<p class=\"tone failed\">");
        add_text(html, timeline->message);
        g_string_append(html, "</p>");
    }
}

static void
add_remedy(GString *html, const MskTimeline *timeline)
{
    add(html, "<p><strong>Remedy:</strong> %s", timeline->remedy);
    if (timeline->can_be_retried) {
        add(html, " Then run: <code>masakari-manage recovery retry %s</code>",
            timeline->notification->uuid);
    }
    g_string_append(html, "</p>");
}

static void
add_timeline(MskReportPage *self, const MskTimeline *timeline)
{
    GString *html = self->timelines;
    const MskNotification *notification = timeline->notification;

    add(html, "<section class=\"card\" id=\"n-%s\"><div class=\"head\"><h2><bdi>%s</bdi></h2>",
        notification->uuid, timeline->title);
    add(html, "<span class=\"pill %s\">%s</span></div><p class=\"soft\">Reported ",
        status_of(timeline)->class, status_of(timeline)->word);
    add_moment(html, timeline->reported_us, DAY_AND_TIME " %Z");
    add(html, ": <bdi>%s</bdi>.", timeline->reported);
    if (timeline->segment != NULL) {
        add(html, " Segment <bdi>%s</bdi>.", timeline->segment);
    }
    add(html, " <small><code>%s</code></small></p>", notification->uuid);
    add_result(html, timeline);
    if (timeline->remedy != NULL && self->since_us == 0) { /* else it is at the top */
        add_remedy(html, timeline);
    }
    for (unsigned i = 0; i < timeline->tries->len; i++) {
        add_try(self, timeline, i);
    }
    g_string_append(html, "</section>\n");
}

static void
add_to_do(MskReportPage *self, const MskTimeline *timeline)
{
    if (self->n_to_do++ >= MAX_TO_DO) {
        return;
    }
    add(self->to_do, "<li><a href=\"#n-%s\"><strong><bdi>%s</bdi></strong></a>",
        timeline->notification->uuid, timeline->title);
    add_remedy(self->to_do, timeline);
    g_string_append(self->to_do, "</li>");
}

static void
add_mark(MskReportPage *self, const MskTimeline *timeline)
{
    Axis axis = {self->since_us, MAX(self->until_us - self->since_us, 1), 0};
    g_autofree char *time = msk_moment_text(timeline->reported_us, DAY_AND_TIME);

    add(timeline->remedy != NULL ? self->failed_marks : self->marks,
        "<a href=\"#n-%s\"><circle class=\"%s\" cx=\"%.2f%%\" cy=\"50%%\" r=\"8\"><title>%s, %s: "
        "%s</title></circle></a>",
        timeline->notification->uuid, status_of(timeline)->class,
        percent(&axis, timeline->reported_us), time, timeline->title, status_of(timeline)->word);
}

void
msk_report_page_add(MskReportPage *self, const MskTimeline *timeline)
{
    const char *type = timeline->notification->type;

    self->n++;
    self->n_hosts += g_strcmp0(type, "COMPUTE_HOST") == 0 ? 1 : 0;
    self->n_processes += g_strcmp0(type, "PROCESS") == 0 ? 1 : 0;
    self->n_vms += g_strcmp0(type, "VM") == 0 ? 1 : 0;
    self->n_servers += timeline->n_servers;
    self->n_running += msk_timeline_is_over(timeline) ? 0 : 1;
    g_array_append_vals(self->back_after_us, timeline->back_after_us->data,
                        timeline->back_after_us->len);
    if (timeline->remedy != NULL) {
        add_to_do(self, timeline);
    }
    if (self->n <= MAX_DRAWN || (timeline->remedy != NULL && self->n_to_do <= MAX_TO_DO)) {
        add_mark(self, timeline);
        add_timeline(self, timeline);
    }
}

/* ---- the page ---------------------------------------------------------------------------- */

MskReportPage *
msk_report_page_new(int64_t since_us, int64_t until_us)
{
    MskReportPage *self = g_new0(MskReportPage, 1);

    self->since_us = since_us;
    self->until_us = until_us;
    self->now_us = g_get_real_time();
    self->timelines = g_string_new(NULL);
    self->to_do = g_string_new(NULL);
    self->marks = g_string_new(NULL);
    self->failed_marks = g_string_new(NULL);
    self->back_after_us = g_array_new(FALSE, FALSE, sizeof(int64_t));
    return self;
}

static void
add_count(GString *text, unsigned n, const char *one, const char *many)
{
    if (n > 0) {
        g_string_append_printf(text, "%s%u %s", text->len > 0 ? ", " : "", n, n == 1 ? one : many);
    }
}

static void
add_figures(const MskReportPage *self, GString *html)
{
    GArray *back = self->back_after_us;
    g_autoptr(GString) kinds = g_string_new(NULL);

    add_count(kinds, self->n_hosts, "host", "hosts");
    add_count(kinds, self->n_vms, "instance", "instances");
    add_count(kinds, self->n_processes, "process", "processes");
    add(html,
        "<div class=\"figures\"><div "
        "class=\"card\"><b>%u</b>notification%s<br><small>%s</small></div>",
        self->n, self->n == 1 ? "" : "s", kinds->str);
    add(html, "<div class=\"card\"><b>%u<small> of %u</small></b>instance%s back</div>", back->len,
        self->n_servers, self->n_servers == 1 ? "" : "s");
    if (back->len > 0) {
        g_array_sort(back, compare_times);
        g_autofree char *median = msk_duration_text(g_array_index(back, int64_t, back->len / 2));
        g_autofree char *longest = msk_duration_text(g_array_index(back, int64_t, back->len - 1));

        add(html,
            "<div class=\"card\"><b>%s</b>from the notification until an instance was "
            "back<br><small>median; the slowest %s</small></div>",
            median, longest);
    }
    add(html,
        "<div class=\"card\"><b class=\"tone %s\">%u</b>need%s you<br><small>%u under way"
        "</small></div></div>",
        self->n_to_do > 0 ? "failed" : "done", self->n_to_do, self->n_to_do == 1 ? "s" : "",
        self->n_running);
}

static void
add_period(const MskReportPage *self, GString *html)
{
    g_string_append(html, "<p class=\"soft\">");
    if (self->since_us != 0) {
        g_string_append(html, "Reported from ");
        add_moment(html, self->since_us, DAY_AND_TIME);
        g_string_append(html, " to ");
        add_moment(html, self->until_us, DAY_AND_TIME " %Z");
        g_string_append(html, ". ");
    }
    g_string_append(html, "Written on ");
    add_moment(html, self->now_us, DAY_AND_TIME " %Z");
    g_string_append(html, ".</p>");
}

static void
add_overview(const MskReportPage *self, GString *html)
{
    g_string_append(html, "<div class=\"card overview\"><svg role=\"group\" aria-label=\"When they "
                          "were reported\"><line x1=\"0\" x2=\"100%\" y1=\"50%\" y2=\"50%\"/>");
    g_string_append(html, self->marks->str);
    g_string_append(html, self->failed_marks->str);
    g_string_append(html, "</svg><div class=\"ends soft\"><small>");
    add_moment(html, self->since_us, "%-d %b, %H:%M");
    g_string_append(html, "</small><small>");
    add_moment(html, self->until_us, "%-d %b, %H:%M");
    g_string_append(html, "</small></div></div>");
}

char *
msk_report_page_end(MskReportPage *self)
{
    GString *html =
        g_string_new("<!DOCTYPE html>\n<html lang=\"en\"><head><meta charset=\"utf-8\">"
                     "<meta name=\"viewport\" content=\"width=device-width,initial-scale=1\">"
                     "<meta http-equiv=\"Content-Security-Policy\" content=\"default-src 'none'; "
                     "style-src 'unsafe-inline'\"><title>Failures and recoveries</title><style>");

    g_string_append(html, style);
    g_string_append(html, "</style></head>\n<body><h1>Failures and recoveries</h1>");
    add_period(self, html);
    if (self->n == 0) {
        g_string_append(html,
                        "<div class=\"card\"><p>No failure was reported in this time.</p></div>");
    } else {
        add_figures(self, html);
    }
    if (self->n_to_do > 0 && self->since_us != 0) {
        add(html, "<section class=\"card to-do\"><h2>What needs you</h2><ul>");
        g_string_append(html, self->to_do->str);
        if (self->n_to_do > MAX_TO_DO) {
            add(html, "<li>%u more</li>", self->n_to_do - MAX_TO_DO);
        }
        g_string_append(html, "</ul></section>");
    }
    if (self->n > 1 && self->since_us != 0) {
        add_overview(self, html);
    }
    g_string_append(html, self->timelines->str);
    if (self->n > MAX_DRAWN) {
        add(html,
            "<p class=\"soft\">The newest %d of %u notifications are drawn, and older ones that "
            "need you. For the others, choose another period with --since and --until.</p>",
            MAX_DRAWN, self->n);
    }
    g_string_append(html, "</body></html>\n");
    g_string_free(self->timelines, TRUE);
    g_string_free(self->to_do, TRUE);
    g_string_free(self->marks, TRUE);
    g_string_free(self->failed_marks, TRUE);
    g_array_unref(self->back_after_us);
    g_free(self);
    return g_string_free(html, FALSE);
}
