/* SPDX-License-Identifier: Apache-2.0 */
#include "libvirt/libvirt_snapshots.h"

#include <libvirt/virterror.h>
#include <stdlib.h>

#include "libvirt/daemon_call.h"
#include "libvirt/libvirt_open.h"

/* @xml: (transfer full) (nullable) libvirt's; NULL with its last error. */
static bool
add_record(const MskCallWork *work, char *xml, MskDomainSnapshot record)
{
    if (xml == NULL) {
        msk_call_set_error(work);
        return false;
    }
    record.definition = g_strdup(xml);
    free(xml); /* libvirt's, allocated by malloc */
    g_ptr_array_add(work->answer->snapshots, g_memdup2(&record, sizeof record));
    return true;
}

static bool
list_snapshots(const MskCallWork *work)
{
    virDomainSnapshotPtr *all = NULL;
    int n = virDomainListAllSnapshots(work->domain, &all, VIR_DOMAIN_SNAPSHOT_LIST_TOPOLOGICAL);
    bool done = n >= 0;

    for (int i = 0; i < n; i++) {
        const MskDomainSnapshot record = {.is_current = virDomainSnapshotIsCurrent(all[i], 0) == 1};

        done =
            done && add_record(work,
                               virDomainSnapshotGetXMLDesc(
                                   all[i], msk_libvirt_if_writable(VIR_DOMAIN_SNAPSHOT_XML_SECURE)),
                               record);
        (void) virDomainSnapshotFree(all[i]); /* a local object */
    }
    free(all); /* as above */
    return done;
}

static bool
list_checkpoints(const MskCallWork *work)
{
    virDomainCheckpointPtr *all = NULL;
    int n = virDomainListAllCheckpoints(work->domain, &all, VIR_DOMAIN_CHECKPOINT_LIST_TOPOLOGICAL);
    bool done = n >= 0 || virGetLastErrorCode() == VIR_ERR_NO_SUPPORT;

    for (int i = 0; i < n; i++) {
        done = done &&
               add_record(work,
                          virDomainCheckpointGetXMLDesc(
                              all[i], msk_libvirt_if_writable(VIR_DOMAIN_CHECKPOINT_XML_SECURE)),
                          (MskDomainSnapshot){.is_checkpoint = true});
        (void) virDomainCheckpointFree(all[i]); /* a local object */
    }
    free(all); /* as above */
    return done;
}

static bool
list_both(const MskCallWork *work)
{
    g_clear_pointer(&work->answer->snapshots, g_ptr_array_unref); /* of a first attempt */
    work->answer->snapshots =
        g_ptr_array_new_with_free_func((GDestroyNotify) msk_domain_snapshot_free);
    return list_snapshots(work) && list_checkpoints(work);
}

GPtrArray *
msk_libvirt_list_snapshots(MskLibvirt *self, const char *uri, const char *uuid, GError **error)
{
    static const MskCallType type = {.verb = "list the snapshots of",
                                     .run = list_both,
                                     .needs_domain = true,
                                     .only_reads = true};
    MskCallAnswer answer = {0};

    return msk_call_make(self, &type, uri, &(MskCallRequest){.uuid = uuid}, &answer, error)
               ? answer.snapshots
               : NULL;
}

static bool
redefine_snapshot(const MskCallWork *work, unsigned flags)
{
    virDomainSnapshotPtr snapshot = virDomainSnapshotCreateXML(
        work->domain, work->request->definition, VIR_DOMAIN_SNAPSHOT_CREATE_REDEFINE | flags);

    return snapshot != NULL && virDomainSnapshotFree(snapshot) == 0;
}

static bool
define_earlier(const MskCallWork *work)
{
    return redefine_snapshot(work, 0);
}

static bool
define_current(const MskCallWork *work)
{
    return redefine_snapshot(work, VIR_DOMAIN_SNAPSHOT_CREATE_CURRENT);
}

static bool
define_checkpoint(const MskCallWork *work)
{
    virDomainCheckpointPtr checkpoint = virDomainCheckpointCreateXML(
        work->domain, work->request->definition, VIR_DOMAIN_CHECKPOINT_CREATE_REDEFINE);

    return checkpoint != NULL && virDomainCheckpointFree(checkpoint) == 0;
}

bool
msk_libvirt_define_snapshot(MskLibvirt *self, const char *uri, const char *uuid,
                            const MskDomainSnapshot *snapshot, GError **error)
{
    static const MskCallType earlier = {
        .verb = "define a snapshot of", .run = define_earlier, .needs_domain = true};
    static const MskCallType current = {
        .verb = "define the current snapshot of", .run = define_current, .needs_domain = true};
    static const MskCallType checkpoint = {
        .verb = "define a checkpoint of", .run = define_checkpoint, .needs_domain = true};
    const MskCallRequest request = {.uuid = uuid, .definition = snapshot->definition};

    return msk_call_make(self,
                         snapshot->is_checkpoint ? &checkpoint
                         : snapshot->is_current  ? &current
                                                 : &earlier,
                         uri, &request, NULL, error);
}
