/* SPDX-License-Identifier: Apache-2.0 */
#include "config/default_sets.h"

/* A set never changes once it is released, as sites rely on it. A later one gets its own table. */
static const MskDefault of_0_7[] = {
    {"host_failure", "fence_silent_hosts", "true",
     .reason = "A frozen host is recovered, also without a cluster."},
    {"storage", "storage_heartbeat", "true",
     .reason = "A host that has only lost its management network is not harmed."},
    {"host_failure", "require_proof", "true",
     .reason = "Otherwise the instances of a host that is cut off run twice.", .needs_nova = true},
    {"host_failure", "majority_needs_release", "true",
     .reason = "If most hosts are missing but not off, it is more likely the control plane that is "
               "cut off."},
    {"host_failure", "proof_skips_segment_storm", "true",
     .reason = "No network fault explains a host that is off, and its instances are down."},
    {"instance_failure", "process_all_instances", "true",
     .reason = "A protected instance is also restarted after a crash."},
    {"host_failure", "evacuate_local_disk_instances", "false",
     .reason = "No data is destroyed unless an operator has allowed that.", .needs_nova = true},
    {"host_failure", "detect_shared_disks", "true",
     .reason = "Disks on Ceph or NFS are not local, and do not keep an instance down.",
     .needs_nova = true},
    {"host_failure", "auto_power_on", "true",
     .reason = "The instances that stay on a failed host come back with it."},
    {"host_failure", "exclude_flavors", "*amphora*",
     .reason =
         "Octavia replaces an amphora itself, and an evacuated one has lost its certificates.",
     .needs_nova = true},
    {"alerts", "incidents", "true",
     .reason = "An operator gets a few messages for each incident, not one for each recovery."},
    {"DEFAULT", "history_retention", "400",
     .reason = "The database stops growing, and still has the report of a whole year."},
};

static const MskDefaultSet sets[] = {{"0.7", of_0_7, G_N_ELEMENTS(of_0_7)}};
static const char *const names[G_N_ELEMENTS(sets) + 1] = {"0.7", NULL};

static const MskOption option = {
    .group = "DEFAULT",
    .name = "defaults",
    .type = MSK_OPTION_STRING,
    .choices = names,
    .own = true,
    .help = "The release whose recommended defaults apply. Set it in masakari.conf and in "
            "masakarimonitors.conf. An option that you have set keeps its value, and the defaults "
            "of a release never change. If this is unset, each option has its original default.",
};

void
msk_defaults_add_option(MskConfigSchema *schema)
{
    msk_config_schema_add(schema, &option, 1);
}

const MskOption *
msk_defaults_option(void)
{
    return &option;
}

const MskDefaultSet *
msk_default_sets(size_t *ret_n)
{
    *ret_n = G_N_ELEMENTS(sets);
    return sets;
}

const MskDefaultSet *
msk_default_set_find(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(sets); i++) {
        if (g_strcmp0(sets[i].name, name) == 0) {
            return &sets[i];
        }
    }
    return NULL;
}

const MskDefault *
msk_default_of(const MskDefaultSet *set, const MskOption *wanted)
{
    for (size_t i = 0; set != NULL && i < set->n_rows; i++) {
        const MskDefault *row = &set->rows[i];

        if (g_str_equal(row->name, wanted->name) && g_str_equal(row->group, wanted->group)) {
            return row;
        }
    }
    return NULL;
}

char *
msk_defaults_advise(const MskConfig *config, bool has_nova)
{
    const MskDefaultSet *latest = &sets[G_N_ELEMENTS(sets) - 1];
    g_autoptr(GString) here = g_string_new(NULL);
    g_autoptr(GString) on_hosts = g_string_new(NULL);

    if (msk_default_set_find(msk_config_string(config, option.group, option.name)) == latest) {
        return g_strdup_printf("those of release %s apply to the options that are not set",
                               latest->name);
    }
    for (size_t i = 0; i < latest->n_rows; i++) {
        const MskDefault *row = &latest->rows[i];
        bool is_here = msk_config_has_option(config, row->group, row->name);
        GString *list = is_here ? here : on_hosts;

        if ((has_nova || !row->needs_nova) &&
            (!is_here || !msk_config_is_given(config, row->group, row->name))) {
            g_string_append_printf(list, "%s%s = %s", list->len > 0 ? ", " : "", row->name,
                                   row->value);
        }
    }
    return g_strdup_printf("[DEFAULT] defaults = %s is recommended, and is not set. Here it would "
                           "set %s; in masakarimonitors.conf it sets %s. The reasons are in "
                           "docs/reference/configuration",
                           latest->name, here->len > 0 ? here->str : "nothing", on_hosts->str);
}
