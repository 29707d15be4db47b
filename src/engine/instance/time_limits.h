/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/* time_limits: those of an instance recovery that are not options, each with its reason. */

#include <glib.h>
#include <stdint.h>

#define MSK_SECONDS(n) ((int64_t) (n) *G_USEC_PER_SEC)

/* The clocks of a cloud differ by less than this, */
#define MSK_CLOCK_SKEW_US MSK_SECONDS(60)
/* and by less than this where those of monitor, database and engine are seen to agree. */
#define MSK_SYNCED_SKEW_US MSK_SECONDS(5)

/* A monitor sees a QEMU process end before libvirt does, and a request that got no answer can
 * still be on its way. Both have taken effect after this time. */
#define MSK_SETTLE_US MSK_SECONDS(3)

/* An owner can act at any moment, so a request is sent only this long after the state was read, */
#define MSK_DECISION_LIFETIME_US MSK_SECONDS(5)
/* or this long after the last answer; otherwise a slow Nova would never get a request. */
#define MSK_SLOW_DECISION_LIFETIME_US MSK_SECONDS(2)

/* A task whose QEMU process died is stuck when Nova's record has not changed for this long. Even
 * with the largest clock skew that is more than a minute. */
#define MSK_STUCK_TASK_US MSK_SECONDS(150)

/* A stop or a start often takes a fraction of a second. */
#define MSK_SHORTEST_POLL_US INT64_C(20000)
/* After a failure the pause doubles between these two: Nova records each failure as a fault. */
#define MSK_FIRST_BACK_OFF_US   INT64_C(250000)
#define MSK_LONGEST_BACK_OFF_US MSK_SECONDS(5)

/* An instance that crashes sooner than this after each restart is in a crash loop. */
#define MSK_CRASH_LOOP_US MSK_SECONDS(60)
/* From the third restart on, the pause before a start doubles between these two. */
#define MSK_FIRST_RESTART_PAUSE_US   MSK_SECONDS(1)
#define MSK_LONGEST_RESTART_PAUSE_US MSK_SECONDS(300)
