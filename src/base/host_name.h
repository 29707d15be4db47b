/* SPDX-License-Identifier: Apache-2.0 */
#pragma once

/*
 * host_name: the one rule for whether two names mean the same host.
 *
 * Nova, the hypervisor, the cluster and the operator each spell a host in their own way: with or
 * without its domain, in upper or lower case.
 *
 *   cmp1      CMP1.     equal: letter case and a final dot do not matter
 *   cmp1      cmp1.a    equal: a short name equals a full name with that first label
 *   cmp1.a    cmp1.b    different: two domains are two hosts
 *   10        10.0.0.1  different: an IP address is compared as a whole
 *
 * The rule is not transitive, so do not take the first equal name of a list. Use a
 * MskHostNameSearch, which prefers the closest spelling and detects ambiguous names.
 *
 * Pure; any thread. Source: RFC 1034 (final dot), RFC 4343 (letter case).
 */

#include <glib.h>
#include <stdbool.h>

/* How closely two names agree, in ascending order. */
typedef enum {
    MSK_HOST_NAME_DIFFERENT,
    MSK_HOST_NAME_SHORT_AND_FULL, /* one of them lacks the domain */
    MSK_HOST_NAME_SAME_LABELS,    /* they differ only in letter case or in a final dot */
    MSK_HOST_NAME_EXACT,
} MskHostNameMatch;

/** msk_host_name_match: @one, @other: (nullable) NULL and "" are different from every name. */
MskHostNameMatch msk_host_name_match(const char *one, const char *other);

/** msk_host_name_equal: @one, @other: (nullable) NULL and "" equal no name, not even themselves. */
bool msk_host_name_equal(const char *one, const char *other);

/** msk_host_name_key: Returns: (transfer full) @name in lower case and without a final dot, for
 *  hash tables and sorting among names that come from one source. */
char *msk_host_name_key(const char *name);

/*
 * Finds the host of a list that a name means:
 *
 *     MskHostNameSearch search = {.wanted = name};
 *
 *     for (each host) {
 *         msk_host_name_search_offer(&search, host->name, host);
 *     }
 *     host = msk_host_name_search_result(&search);
 */
typedef struct {
    const char *wanted; /* (nullable) (borrowed) */
    MskHostNameMatch best;
    const char *name;  /* (nullable) (borrowed) the first name that matched that closely */
    const void *item;  /* what was offered with it */
    bool is_ambiguous; /* another name matched just as closely */
} MskHostNameSearch;

/** msk_host_name_search_offer: @name: (nullable) (borrowed until the search ends) A name that is
 *  offered twice in the same spelling counts as one host. */
void msk_host_name_search_offer(MskHostNameSearch *self, const char *name, const void *item);

/** msk_host_name_search_result: Returns: (nullable) the item with the closest name; NULL when no
 *  name is equal to the wanted one, or when the search is ambiguous. */
void *msk_host_name_search_result(const MskHostNameSearch *self);

/** msk_host_name_find: the same search in @names, of `char *`. Returns: (nullable) (owned by
 *  @names) */
const char *msk_host_name_find(const GPtrArray *names, const char *wanted);

/**
 * msk_host_name_translate: finds what another party calls one of our hosts.
 * @name: one of @own_names.
 * @own_names: (element-type char*) all hosts in our spelling.
 * @other_names: (element-type char*) the other party's names.
 *
 * Stricter than msk_host_name_find(): with cmp1.a and cmp1.b in @own_names, the other party's cmp1
 * is neither of them.
 *
 * Returns: (nullable) (owned by @other_names) NULL when no name fits, when several do, or when the
 *   one that fits may as well mean another of @own_names.
 */
const char *msk_host_name_translate(const char *name, const GPtrArray *own_names,
                                    const GPtrArray *other_names);
