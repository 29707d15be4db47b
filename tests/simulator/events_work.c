/* SPDX-License-Identifier: Apache-2.0 */

/* `instance stop`, `instance start` and `instance move`, on plain KVM hosts. */

#include "events.h"
#include "properties.h"
#include "simulation.h"
#include "store/records/instances/placements.h"

/* masakari-manage takes the host of an instance from its placement. */
static bool
is_recorded_on_its_host(const SimServer *server)
{
    g_autoptr(MskHost) row = sim_host_row(server->host->name);
    g_auto(MskPlacements) rows = {0};

    g_assert_true(msk_store_placements_of_instance(sim_store(), server->uuid, &rows, NULL) ==
                  MSK_STORE_DONE);
    return row != NULL && msk_placements_view(&rows, row->uuid).placed == MSK_PLACED_HERE;
}

/* Something else is likely to happen to its host before the command has ended. */
static bool
give_order(SimServer *server, MskWorkKind kind, SimOrder order)
{
    if (server->order != SIM_ORDER_NONE || server->wish == SIM_WISH_DELETED ||
        !is_recorded_on_its_host(server) || !sim_order_for_server(server, kind)) {
        return false;
    }
    server->order = order;
    if (chance(0.7)) {
        int64_t after_us = seconds(order == SIM_ORDER_SLOW_STOP ? 30 : 4);

        sim_start_event(chance(0.5) ? SIM_HOST_FAULT : SIM_ANY_EVENT, server->host, after_us);
    }
    return true;
}

/* Returns: (transfer full) (nullable) the last command for it; `db purge` may have deleted that. */
static MskWork *
read_work(const SimServer *server)
{
    g_autoptr(GPtrArray) all = NULL;

    g_assert_true(msk_store_work_list(sim_store(), &all, NULL) == MSK_STORE_DONE);
    for (unsigned i = 0; i < all->len; i++) {
        const MskWork *work = g_ptr_array_index(all, i);

        if (!msk_work_is_for_host(work) && msk_work_find_step(work, server->uuid) != NULL) {
            return g_ptr_array_steal_index(all, i);
        }
    }
    return NULL;
}

/* Returns: whether the command is still open after that time, and has not been cancelled. */
static bool
lasts(const SimServer *server, int64_t duration_us)
{
    for (int64_t until_us = sim_now_us() + duration_us;; sim_sleep(SECOND / 2)) {
        g_autoptr(MskWork) work = read_work(server);

        if (work == NULL || work->state != MSK_WORK_OPEN || work->cancelled_by != NULL) {
            return false;
        }
        if (sim_now_us() >= until_us) {
            return true;
        }
    }
}

static void
wait_for_end(const SimServer *server)
{
    while (lasts(server, SECOND)) {
    }
}

/* A request that got no answer can still take effect. */
static void
forget_order(SimServer *server)
{
    sim_sleep(SIM_RACE_US);
    server->order = SIM_ORDER_NONE;
}

/* From the command on, no engine may start the server, whatever ends its process. If the command
 * fails and the server still runs, it is protected as before. */
void
operator_stops_instance(SimServer *server)
{
    if (server->wish != SIM_WISH_ON ||
        !give_order(server, MSK_WORK_STOP, chance(0.6) ? SIM_ORDER_SLOW_STOP : SIM_ORDER_STOP)) {
        return;
    }
    unsigned life = server->life;

    server->wish = SIM_WISH_OFF;
    if (lasts(server, seconds(60)) && server->life == life) {
        if (chance(0.6)) {
            stop_guest(server);
        } else if (chance(0.5)) {
            (void) sim_cancel_work(server->host); /* or it has just ended */
        }
    }
    wait_for_end(server);
    g_autoptr(MskWork) work = read_work(server);

    if (server->wish == SIM_WISH_OFF && server->copies != 0 && server->host->libvirtd_down) {
        sim_forget_wish(server, SIM_EXEMPT_REQUEST_FAILED); /* its guest may yet shut down */
    } else if (server->wish == SIM_WISH_OFF && server->copies != 0) {
        server->wish = SIM_WISH_ON;
        server->unseen_us = sim_now_us();
    } else if (server->wish == SIM_WISH_OFF && (work == NULL || work->cancelled_by != NULL)) {
        sim_forget_wish(server, SIM_EXEMPT_STOP_WITHDRAWN);
    }
    forget_order(server);
}

void
operator_starts_instance(SimServer *server)
{
    if (sim_add_event(0.7, server)) {
        stop_guest(server);
        sim_sleep(seconds(20));
    }
    if (server->storage_failed_on != server->host &&
        give_order(server, MSK_WORK_START, SIM_ORDER_START)) {
        wait_for_end(server);
        forget_order(server);
    }
}

void
operator_moves_instance(SimServer *server)
{
    if (sim_add_event(0.3, server)) {
        stop_guest(server);
        sim_sleep(seconds(20));
    }
    if (give_order(server, MSK_WORK_MOVE, SIM_ORDER_MOVE)) {
        wait_for_end(server);
        g_autoptr(MskWork) work = read_work(server);
        const MskWorkStep *step = work != NULL ? work->steps->pdata[0] : NULL;

        /* Both hosts have its definition for a while, and its owner looks where the command says.
         */
        if (step != NULL && step->state == MSK_STEP_DONE && step->action == MSK_STEP_RELOCATE &&
            server->copies == 0 && server->host == sim_find_host(step->source)) {
            server->host = sim_find_host(step->target);
        }
        forget_order(server);
    }
}
