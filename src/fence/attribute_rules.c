/* SPDX-License-Identifier: Apache-2.0 */
#include "fence/attribute_rules.h"

#include "base/error.h"

#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define ALPHANUMERIC G_CSET_a_2_z G_CSET_A_2_Z G_CSET_DIGITS

typedef enum {
    WORD,   /* any option that is not listed */
    WORDS,  /* the name of a machine, which may have blanks */
    TEXT,   /* agents quote it, or never put it into a command */
    SCRIPT, /* agents run it without arguments, or read it into a shell */
    TOOL,   /* agents run it with other options as its arguments or its input */
    SSH_OPTIONS,
    OUTPUT_FILE, /* other options end up in it, so it could be made into a script */
} Kind;

/* The first row that fits counts. */
static const struct {
    const char *pattern;
    Kind kind;
} kinds[] = {
    {"*script", SCRIPT},      {"openrc", SCRIPT},
    {"runon*", SCRIPT},       {"api_path", WORD},
    {"store_path", WORD},     {"*_path", TOOL},
    {"exec", TOOL},           {"*command", TOOL},
    {"*cmd", TOOL},           {"ssh_options", SSH_OPTIONS},
    {"debug", OUTPUT_FILE},   {"debug_file", OUTPUT_FILE},
    {"logfile", OUTPUT_FILE}, {"*password", TEXT},
    {"*passwd", TEXT},        {"*secret*", TEXT},
    {"community", TEXT},      {"*_prompt", TEXT},
    {"filter", TEXT},         {"plug", WORDS},
    {"*datacenter", WORDS},
};

static Kind
kind_of(const char *name)
{
    for (size_t i = 0; i < G_N_ELEMENTS(kinds); i++) {
        if (g_pattern_match_simple(kinds[i].pattern, name)) {
            return kinds[i].kind;
        }
    }
    return WORD;
}

bool
msk_fence_option_is_word(const char *name)
{
    g_autofree char *plain = g_strdelimit(g_strdup(name), "-", '_');

    return kind_of(plain) == WORD || kind_of(plain) == WORDS;
}

/* Neither a shell nor a program's parser of options finds anything special in it. A backslash is
 * for DOMAIN\user; it could only escape what is refused anyway. */
static bool
is_plain(const char *text, bool with_blanks)
{
    for (const char *at = text; *at != '\0'; at = g_utf8_find_next_char(at, NULL)) {
        bool begins_word = at == text || at[-1] == ' ' || at[-1] == ',' || at[-1] == '\\';
        bool is_allowed = strchr(ALPHANUMERIC "._-:/@,+=%[]\\", *at) != NULL ||
                          (*at == ' ' && with_blanks) || g_unichar_isalnum(g_utf8_get_char(at));

        if (!is_allowed || (*at == '-' && begins_word && !(with_blanks && at[1] == ' '))) {
            return false;
        }
    }
    return true;
}

/* Nobody but root can have changed or replaced what @path names. */
static bool
is_roots(const char *path)
{
    g_autofree char *part = g_strdup(path);

    for (;;) {
        struct stat status;

        if (lstat(part, &status) != 0 || status.st_uid != 0) {
            return false;
        }
        bool is_guarded =
            S_ISLNK(status.st_mode) || (S_ISDIR(status.st_mode) && (status.st_mode & S_ISVTX) != 0);
        mode_t writers = S_IWOTH | (status.st_gid == 0 ? 0 : S_IWGRP);

        if (!is_guarded && (status.st_mode & writers) != 0) {
            return false;
        }
        if (g_str_equal(part, "/")) {
            return true;
        }
        g_autofree char *child = part;

        part = g_path_get_dirname(child);
    }
}

static bool
is_installed(const char *path)
{
    g_autofree char *canonical = *path == '/' ? g_canonicalize_filename(path, NULL) : NULL;

    /* The links in /proc and /dev lead elsewhere for the agent than for the engine. */
    if (g_strcmp0(canonical, path) != 0 || path[strspn(path, ALPHANUMERIC "._-+/")] != '\0' ||
        g_str_has_prefix(path, "//") || g_str_has_prefix(path, "/proc/") ||
        g_str_has_prefix(path, "/dev/")) {
        return false;
    }
    g_autofree char *real = realpath(path, NULL);

    return real != NULL && g_file_test(real, G_FILE_TEST_IS_REGULAR) && is_roots(path) &&
           is_roots(real);
}

/* Root has also installed /bin/sh, which as telnet_path would run the password. So a tool is the
 * one that its option names, or a script of the site. */
static bool
is_meant_tool(const char *name, const char *path)
{
    static const char *const of_site[] = {"/etc/masakari/", "/usr/local/sbin/"};
    g_autofree char *base = g_path_get_basename(path);
    g_autofree char *file = g_strdelimit(g_ascii_strdown(base, -1), "-", '_');
    g_autofree char *tool =
        g_str_equal(name, "gnutlscli_path") ? g_strdup("gnutls_cli")
        : g_str_equal(name, "exec")
            ? g_strdup("vm")
            : g_strndup(name,
                        strlen(name) - (g_str_has_suffix(name, "_path") ? strlen("_path") : 0));

    for (size_t i = 0; i < G_N_ELEMENTS(of_site); i++) {
        if (g_str_has_prefix(path, of_site[i])) {
            return true;
        }
    }
    return strstr(file, tool) != NULL;
}

/* What old devices need. ProxyCommand, LocalCommand, -F and a remote command are not among it. */
static bool
are_safe_ssh_options(const char *text)
{
    return g_regex_match_simple(
        "^ *(?:(?:-[1246CqtTv]+|-[cm] ?\\w[\\w@.,+-]*|-o "
        "?(?i:Ciphers|ConnectTimeout|HostKeyAlgorithms|IdentitiesOnly|KexAlgorithms|LogLevel|MACs|"
        "PreferredAuthentications|PubkeyAcceptedAlgorithms|PubkeyAcceptedKeyTypes|"
        "PubkeyAuthentication|StrictHostKeyChecking)=[\\w@.,+^-]+|-o "
        "?(?i:UserKnownHostsFile)=/dev/null)(?: +|$))*$",
        text, 0, 0);
}

/* Returns: (static) (nullable) what is wrong. */
static const char *
find_fault(const char *name, const char *value)
{
    Kind kind = kind_of(name);

    switch (kind) {
    case TEXT:
        return NULL;
    case SCRIPT:
    case TOOL:
        if (!is_installed(value)) {
            return "has to be the absolute path, without arguments, of a file that only root can "
                   "change or replace";
        }
        return kind == SCRIPT || is_meant_tool(name, value)
                   ? NULL
                   : "has to name the program that the agent expects, or one in /usr/local/sbin or "
                     "/etc/masakari";
    case SSH_OPTIONS:
        return are_safe_ssh_options(value)
                   ? NULL
                   : "may only choose algorithms, timeouts and the check of the host key";
    case OUTPUT_FILE:
        return "cannot be set, as the agent would write to that file";
    case WORD:
    case WORDS:
    default:
        return is_plain(value, kind == WORDS)
                   ? NULL
                   : "has a blank, a quote, a leading dash or a character of the shell, which the "
                     "agent could pass on as a command";
    }
}

bool
msk_fence_attribute_check(const char *name, const char *value, GError **error)
{
    size_t length = strlen(value);
    /* Agents drop the quotes around a value. */
    bool is_quoted = length >= 2 && value[0] == '"' && value[length - 1] == '"';
    g_autofree char *bare = is_quoted ? g_utf8_make_valid(value + 1, (gssize) length - 2)
                                      : g_utf8_make_valid(value, -1);
    const char *fault = *bare != '\0' ? find_fault(name, bare) : NULL;

    if (fault != NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "%s %s; correct it, or move the device to [fencing] devices_file", name, fault);
    }
    return fault == NULL;
}
