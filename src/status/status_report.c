/* SPDX-License-Identifier: Apache-2.0 */

/* masakari-status report: writes one notification, or those of a period, as an HTML page. */

#include "base/datetime.h"
#include "base/error.h"
#include "status/report_page.h"
#include "status/status_commands.h"
#include "store/tables/notification_rows.h"
#include "store/tables/page.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#define DAY_S INT64_C(86400)
#define PAGE  500 /* notifications that are read at a time */

static const char *notification;
static const char *since;
static const char *until;
static const char *output;

/* "90m", "2h", "7d": how long ago. */
static bool
parse_age(const char *text, int64_t now_us, int64_t *ret_us)
{
    int64_t age_us = 0;

    if (!msk_duration_parse(text, &age_us)) {
        return false;
    }
    *ret_us = now_us - age_us;
    return true;
}

/* A date without a time zone is local time. */
static bool
parse_date(const char *text, int64_t *ret_us)
{
    g_autofree char *with_zone =
        g_strconcat(text, strchr(text, ':') != NULL ? "Z" : " 00:00Z", NULL);
    int64_t wall_us = 0;

    if (!msk_datetime_parse(with_zone, &wall_us)) {
        return msk_datetime_parse(text, ret_us);
    }
    g_autoptr(GDateTime) wall = g_date_time_new_from_unix_utc(wall_us / G_USEC_PER_SEC);
    g_autoptr(GDateTime) local =
        wall != NULL
            ? g_date_time_new_local(g_date_time_get_year(wall), g_date_time_get_month(wall),
                                    g_date_time_get_day_of_month(wall), g_date_time_get_hour(wall),
                                    g_date_time_get_minute(wall), g_date_time_get_second(wall))
            : NULL;

    if (local == NULL) {
        return false;
    }
    *ret_us = g_date_time_to_unix(local) * G_USEC_PER_SEC;
    return true;
}

static bool
read_time(const char *option, const char *text, int64_t now_us, int64_t *ret_us, GError **error)
{
    if (text == NULL || parse_age(text, now_us, ret_us) || parse_date(text, ret_us)) {
        return true;
    }
    g_set_error(
        error, MSK_ERROR, MSK_ERROR_INVALID,
        "report: --%s '%s' is not a time; write a date, such as \"2026-12-23 10:00\", or how long "
        "ago, such as 2h or 7d",
        option, text);
    return false;
}

static bool
read_period(int64_t *ret_since_us, int64_t *ret_until_us, GError **error)
{
    int64_t now_us = g_get_real_time();

    *ret_until_us = now_us;
    if (!read_time("until", until, now_us, ret_until_us, error)) {
        return false;
    }
    *ret_since_us = *ret_until_us - DAY_S * G_USEC_PER_SEC;
    if (!read_time("since", since, now_us, ret_since_us, error)) {
        return false;
    }
    *ret_since_us = MAX(*ret_since_us, 1); /* 0 is no period */
    if (*ret_since_us >= *ret_until_us) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "report: the period ends before it begins; --since has to be before --until");
        return false;
    }
    return true;
}

static bool
add_notification(MskReportPage *page, MskStore *store, MskNotification *one, GError **error)
{
    g_autoptr(MskTimeline) timeline = msk_timeline_read(store, one, error);

    if (timeline != NULL) {
        msk_report_page_add(page, timeline);
    }
    return timeline != NULL;
}

static bool
add_period(MskReportPage *page, MskStore *store, int64_t since_us, int64_t until_us, GError **error)
{
    static const MskSort newest_first[] = {{"generated_time", true}, {"id", true}};
    const MskNotificationFilter filter = {.generated_since_us = since_us};
    MskPage wanted = {.sorts = newest_first, .n_sorts = 2, .limit = PAGE};
    bool more = true;

    while (more) {
        g_autoptr(GPtrArray) found = NULL;
        MskStoreResult result = msk_store_notification_list(store, &filter, &wanted, &found, error);

        if (result != MSK_STORE_DONE) {
            return result != MSK_STORE_FAILED; /* the marker was purged meanwhile */
        }
        more = found->len == PAGE;
        for (unsigned i = 0; i < found->len; i++) {
            const MskNotification *one = g_ptr_array_index(found, i);

            wanted.marker = one->meta.id;
            if (one->generated_time_us <= until_us &&
                !add_notification(page, store, msk_notification_copy(one), error)) {
                return false;
            }
        }
    }
    return true;
}

/* @since_us: 0: of one notification. */
static char *
write_page(MskStore *store, int64_t since_us, int64_t until_us, GError **error)
{
    MskNotification *one = NULL;

    if (since_us == 0) {
        MskStoreResult result = msk_store_notification_get(store, notification, &one, error);

        if (result == MSK_STORE_NOT_FOUND) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_CONFLICT,
                        "there is no notification %s; 'openstack notification list' shows them",
                        notification);
        }
        if (result != MSK_STORE_DONE) {
            return NULL;
        }
    }
    MskReportPage *page = msk_report_page_new(since_us, until_us);
    bool ok = one != NULL ? add_notification(page, store, one, error)
                          : add_period(page, store, since_us, until_us, error);
    g_autofree char *text = msk_report_page_end(page);

    return ok ? g_steal_pointer(&text) : NULL;
}

static bool
save(const char *text, GError **error)
{
    FILE *file = output != NULL ? fopen(output, "we") : stdout;
    bool ok = file != NULL && fputs(text, file) != EOF && fflush(file) == 0;
    int reason = errno;

    if (file != NULL && output != NULL && fclose(file) != 0 && ok) {
        ok = false;
        reason = errno;
    }
    if (!ok) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_UNAVAILABLE, "cannot write the page to %s: %s",
                    output != NULL ? output : "standard output", g_strerror(reason));
    }
    return ok;
}

static bool
check_notification(GError **error)
{
    if (since != NULL || until != NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "report: --notification cannot be combined with --since or --until");
        return false;
    }
    if (!g_uuid_string_is_valid(notification)) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "report: '%s' is not a notification UUID; 'openstack notification list' shows "
                    "the UUIDs",
                    notification);
        return false;
    }
    return true;
}

bool
msk_status_report(MskCommandCall *call, GError **error)
{
    int64_t since_us = 0;
    int64_t until_us = 0;

    notification = msk_command_option(call, "--notification", NULL);
    since = msk_command_option(call, "--since", NULL);
    until = msk_command_option(call, "--until", NULL);
    output = msk_command_option(call, "--output", NULL);
    if (notification != NULL ? !check_notification(error)
                             : !read_period(&since_us, &until_us, error)) {
        return false;
    }
    MskStore *store = msk_command_store(call, error);
    g_autofree char *text = store != NULL ? write_page(store, since_us, until_us, error) : NULL;

    return text != NULL && save(text, error);
}
