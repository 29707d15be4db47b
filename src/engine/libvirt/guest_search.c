/* SPDX-License-Identifier: Apache-2.0 */
#include "engine/libvirt/guest_search.h"

#include "base/error.h"

MskGuestSearch
msk_guest_search(MskCompute *compute, const GPtrArray *hosts, const MskGuestHost *own,
                 const char *uuid)
{
    MskGuestSearch self = {.silent = g_ptr_array_new()};

    for (unsigned i = 0; i < hosts->len && self.runs_on == NULL; i++) {
        MskGuestHost *other = g_ptr_array_index(hosts, i);
        MskServerRef ref = {.uuid = uuid, .host = other->name};
        g_autoptr(GError) error = NULL;

        if (other == own || other->off || g_strcmp0(other->segment_uuid, own->segment_uuid) != 0) {
            continue;
        }
        g_autoptr(MskServer) server = msk_compute_get_server(compute, NULL, &ref, &error);

        if (server != NULL && server->vm_state != MSK_VM_STOPPED) {
            self.runs_on = other;
            self.is_active = server->vm_state == MSK_VM_ACTIVE;
        } else if (server != NULL) {
            self.is_defined = true;
        } else if (error->code != MSK_ERROR_NOT_FOUND && other->protected) {
            g_ptr_array_add(self.silent, other);
        }
    }
    return self;
}

void
msk_guest_search_clear(MskGuestSearch *self)
{
    g_clear_pointer(&self->silent, g_ptr_array_unref);
}

const MskGuestHost *
msk_guest_host_find(const GPtrArray *hosts, const char *name)
{
    for (unsigned i = 0; i < hosts->len; i++) {
        const MskGuestHost *host = g_ptr_array_index(hosts, i);

        if (g_str_equal(host->name, name)) {
            return host;
        }
    }
    return NULL;
}
