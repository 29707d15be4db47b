/* SPDX-License-Identifier: Apache-2.0 */

/* Where one host, cmp1.a, stands. Nova has the aggregates rack1 and rack2, and the zones nova and
 * az1, of which az1 is defined by an aggregate. */

#include "join/roster.h"

#include "base/host_name.h"

#include <string.h>

#define HOST "cmp1.a"

typedef struct {
    const char *name;
    const char *sources; /* "SEGMENT=SOURCE ...", with "@" before a zone and "*" for all hosts */
    const char *facts;   /* words; see make_roster() */
    MskStanding standing;
    const char *claim; /* (nullable) the segment */
} Case;

static const Case cases[] = {
    {"aggregate", "A=rack1 B=rack2", "rack1", MSK_STANDING_JOINS, "A"},
    {"zone", "A=@az1 B=@nova", "az1", MSK_STANDING_JOINS, "A"},
    {"default-zone", "A=@az1 B=@nova", "", MSK_STANDING_JOINS, "B"},
    {"all", "A=*", "rack1", MSK_STANDING_JOINS, "A"},
    {"all-yields", "A=* B=rack1", "rack1", MSK_STANDING_JOINS, "B"},
    {"a-zone-is-no-aggregate", "A=@rack1", "rack1", MSK_STANDING_UNCLAIMED, NULL},
    {"unclaimed", "A=rack1", "rack2", MSK_STANDING_UNCLAIMED, NULL},
    {"two-aggregates", "A=rack1 B=rack2", "rack1 rack2", MSK_STANDING_CLAIMED_TWICE, "A"},
    {"aggregate-and-zone", "A=rack1 B=@az1", "rack1 az1", MSK_STANDING_CLAIMED_TWICE, "A"},
    {"in-two-cells", "A=@az1", "az1 twice", MSK_STANDING_JOINS, "A"},

    {"ironic", "A=*", "proxy", MSK_STANDING_PROXY, "A"},
    {"not-mapped", "A=*", "no-node", MSK_STANDING_NO_HYPERVISOR, "A"},
    {"hypervisors-not-read", "A=*", "not-read", MSK_STANDING_NOT_READ, "A"},
    {"down", "A=*", "down", MSK_STANDING_DOWN, "A"},
    {"spare", "A=*", "disabled", MSK_STANDING_SPARE, "A"},
    {"disabled-with-instances", "A=*", "disabled in-use", MSK_STANDING_JOINS, "A"},

    {"removed", "A=*", "was=A", MSK_STANDING_REMOVED, "A"},
    {"removed-from-another", "A=*", "was=B", MSK_STANDING_REMOVED, "A"},
    {"removed-and-followed-again", "A=*", "was=A adopter", MSK_STANDING_REMOVED, "A"},
    {"removed-with-its-segment", "A=*", "was=gone", MSK_STANDING_REMOVED, "A"},
    {"adopted", "A=*", "was=gone adopter", MSK_STANDING_JOINS, "A"},
    {"adopted-only-by-the-asker", "A=rack1 B=rack2", "rack2 was=gone adopter", MSK_STANDING_REMOVED,
     "B"},

    {"member", "A=rack1", "rack1 in=A", MSK_STANDING_IN_PLACE, "A"},
    {"member-without-its-domain", "A=*", "in=A short", MSK_STANDING_IN_PLACE, "A"},
    {"placed-by-hand", "A=rack1", "rack1 in=B", MSK_STANDING_IN_PLACE, "A"},
    {"left", "A=rack1", "in=A", MSK_STANDING_OUTSIDE_SOURCE, NULL},
    {"left-its-zone", "A=@az1", "in=A", MSK_STANDING_OUTSIDE_SOURCE, NULL},
    {"moved", "A=rack1 B=rack2", "rack2 in=A", MSK_STANDING_OUTSIDE_SOURCE, "B"},
    {"joined-before-its-aggregate", "A=* B=rack1", "rack1 in=A", MSK_STANDING_OUTSIDE_SOURCE, "B"},
    {"member-claimed-twice", "A=rack1 B=rack2", "rack1 rack2 in=B", MSK_STANDING_CLAIMED_TWICE,
     "B"},
    {"member-claimed-thrice", "A=rack1 B=rack2 C=@az1", "rack1 rack2 az1 in=C",
     MSK_STANDING_CLAIMED_TWICE, "C"},
    {"reserved", "A=rack1 B=rack2", "rack2 in=A reserved", MSK_STANDING_IN_PLACE, "B"},
    {"source-has-vanished", "A=rack9", "in=A", MSK_STANDING_IN_PLACE, NULL},
};

static bool
has(const Case *one, const char *word)
{
    g_auto(GStrv) words = g_strsplit(one->facts, " ", -1);

    return g_strv_contains((const char *const *) words, word);
}

static void
add_sources(MskRoster *roster, const Case *one)
{
    g_auto(GStrv) words = g_strsplit(one->sources, " ", -1);

    for (char **word = words; *word != NULL; word++) {
        char segment[] = {**word, '\0'};
        const char *name = *word + strlen("A=");
        MskSourceKind kind = *name == '*'   ? MSK_SOURCE_ALL_HOSTS
                             : *name == '@' ? MSK_SOURCE_ZONE
                                            : MSK_SOURCE_AGGREGATE;

        g_ptr_array_add(roster->sources,
                        msk_source_new(&(MskSegment){.uuid = segment, .name = segment}, kind,
                                       name + strspn(name, "*@")));
    }
}

static void
add_aggregate(MskRoster *roster, const Case *one, const char *name, const char *zone)
{
    MskAggregate *aggregate = g_new0(MskAggregate, 1);

    aggregate->name = g_strdup(name);
    aggregate->zone = g_strdup(zone);
    aggregate->hosts = g_ptr_array_new_with_free_func(g_free);
    g_ptr_array_add(aggregate->hosts, g_strdup("a-host-without-a-service"));
    if (has(one, name)) {
        g_ptr_array_add(aggregate->hosts, g_strdup(HOST));
    }
    g_ptr_array_add(roster->aggregates, aggregate);
}

static void
add_service(MskRoster *roster, const Case *one)
{
    MskComputeService *service = g_new0(MskComputeService, 1);

    service->host = g_strdup(HOST);
    service->zone = g_strdup(has(one, "az1") ? "az1" : "nova");
    service->up = !has(one, "down");
    service->enabled = !has(one, "disabled");
    g_ptr_array_add(roster->services, service);
}

/* "in=A" is a member of A, "was=A" was removed from it, and "was=gone" with its segment. */
static void
add_place(MskRoster *roster, const Case *one)
{
    const char *equals = strchr(one->facts, '=');

    if (equals != NULL) {
        MskHostPlace *place = g_new0(MskHostPlace, 1);

        place->host = g_strdup(has(one, "short") ? "CMP1" : HOST);
        place->segment_uuid = g_strndup(equals + 1, 1);
        place->segment = has(one, "was=gone") ? NULL : g_strdup(place->segment_uuid);
        place->is_member = equals[-1] == 'n';
        place->is_removed = !place->is_member && place->segment != NULL;
        place->is_reserved = has(one, "reserved");
        g_hash_table_insert(roster->places, msk_host_name_key(place->host), place);
    }
}

static MskRoster *
make_roster(const Case *one)
{
    MskRoster *roster = g_new0(MskRoster, 1);
    MskNodeKind node = has(one, "proxy")      ? MSK_NODE_PROXY
                       : has(one, "no-node")  ? MSK_NODE_NONE
                       : has(one, "not-read") ? MSK_NODE_NOT_READ
                       : has(one, "in-use")   ? MSK_NODE_IN_USE
                                              : MSK_NODE_EMPTY;

    roster->sources = g_ptr_array_new_with_free_func((GDestroyNotify) msk_source_free);
    roster->services = g_ptr_array_new_with_free_func((GDestroyNotify) msk_compute_service_free);
    roster->aggregates = g_ptr_array_new_with_free_func((GDestroyNotify) msk_aggregate_free);
    roster->places = msk_host_places_new();
    roster->nodes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    g_hash_table_insert(roster->nodes, g_strdup(HOST), GUINT_TO_POINTER(node));
    add_sources(roster, one);
    add_aggregate(roster, one, "rack1", NULL);
    add_aggregate(roster, one, "rack2", NULL);
    add_aggregate(roster, one, "az1", "az1");
    add_place(roster, one);
    add_service(roster, one);
    if (has(one, "twice")) {
        add_service(roster, one);
    }
    return roster;
}

static void
test_case(const void *data)
{
    const Case *one = data;
    g_autoptr(MskRoster) roster = make_roster(one);

    msk_roster_judge(roster, has(one, "adopter") ? msk_source_find(roster->sources, "A") : NULL);
    g_assert_cmpuint(roster->sorted->len, ==, 1);
    const MskRosterEntry *entry = g_ptr_array_index(roster->sorted, 0);
    g_autofree char *obstacle = msk_roster_obstacle(roster, entry);

    g_assert_cmpint(entry->standing, ==, one->standing);
    g_assert_cmpstr(entry->claim != NULL ? entry->claim->segment : NULL, ==, one->claim);
    g_assert_true((obstacle == NULL) ==
                  (one->standing == MSK_STANDING_JOINS || one->standing == MSK_STANDING_UNCLAIMED));
}

int
main(int argc, char **argv)
{
    g_test_init(&argc, &argv, NULL);
    g_test_set_nonfatal_assertions();
    for (size_t i = 0; i < G_N_ELEMENTS(cases); i++) {
        g_autofree char *path = g_strconcat("/roster/", cases[i].name, NULL);

        g_test_add_data_func(path, &cases[i], test_case);
    }
    return g_test_run();
}
