/* SPDX-License-Identifier: Apache-2.0 */
#include "base/file.h"

#include "base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>

static void
set_system_error(const char *path, int code, GError **error)
{
    MskErrorCode kind = MSK_ERROR_UNAVAILABLE;

    if (code == ENOENT || code == ENOTDIR) {
        kind = MSK_ERROR_NOT_FOUND;
    } else if (code == EACCES || code == EPERM) {
        kind = MSK_ERROR_DENIED;
    }
    g_set_error(error, MSK_ERROR, (int) kind, "cannot read %s: %s", path, g_strerror(code));
}

/* One byte more than allowed is enough to know that a file is too large. */
static bool
read_all(int fd, const char *path, size_t max_bytes, GString *content, GError **error)
{
    char chunk[4096];

    while (content->len <= max_bytes) {
        ssize_t n = read(fd, chunk, sizeof chunk);

        if (n == 0) {
            return true;
        }
        if (n > 0) {
            g_string_append_len(content, chunk, n);
        } else if (errno == EISDIR) {
            g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s is a directory, not a file", path);
            return false;
        } else if (errno != EINTR) {
            set_system_error(path, errno, error);
            return false;
        }
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                "%s is larger than the limit of %" G_GSIZE_FORMAT " bytes", path, max_bytes);
    return false;
}

char *
msk_file_read(const char *path, size_t max_bytes, size_t *ret_length, GError **error)
{
    g_autoptr(GString) content = NULL;
    bool ok;
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOCTTY);

    if (fd < 0) {
        set_system_error(path, errno, error);
        return NULL;
    }
    content = g_string_new(NULL);
    ok = read_all(fd, path, max_bytes, content, error);
    close(fd);
    if (!ok) {
        return NULL;
    }
    if (ret_length != NULL) {
        *ret_length = content->len;
    }
    return g_string_free(g_steal_pointer(&content), FALSE);
}

/* Returns: "UTF-16" or "UTF-32" if the first bytes show that encoding, with or without a byte
 * order mark; otherwise NULL. */
static const char *
wide_encoding(const char *content, size_t length)
{
    static const struct {
        const char *name;
        size_t n_bytes;
        char bytes[5];
    } marks[] = {
        {"UTF-32", 4, "\xff\xfe\0\0"}, /* before UTF-16, whose mark is a prefix of this one */
        {"UTF-32", 4, "\0\0\xfe\xff"},
        {"UTF-16", 2, "\xff\xfe"},
        {"UTF-16", 2, "\xfe\xff"},
    };
    unsigned n_zeros = 0;

    for (size_t i = 0; i < G_N_ELEMENTS(marks); i++) {
        if (length >= marks[i].n_bytes && memcmp(content, marks[i].bytes, marks[i].n_bytes) == 0) {
            return marks[i].name;
        }
    }
    for (size_t i = 0; length >= 4 && i < 4; i++) {
        n_zeros += content[i] == '\0';
    }
    /* Without a mark, assume that the file begins with ASCII characters. */
    if (n_zeros == 2 && (content[0] == '\0') == (content[2] == '\0')) {
        return "UTF-16";
    }
    return n_zeros == 3 ? "UTF-32" : NULL;
}

const char *
msk_file_text(const char *path, const char *content, size_t *length, GError **error)
{
    const char *encoding = wide_encoding(content, *length);

    if (encoding != NULL) {
        g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID,
                    "%s is in %s; save it as UTF-8 (iconv -f %s -t UTF-8)", path, encoding,
                    encoding);
        return NULL;
    }
    if (*length >= 3 && memcmp(content, "\xef\xbb\xbf", 3) == 0) {
        *length -= 3;
        return content + 3;
    }
    return content;
}

bool
msk_file_check_utf8(const char *path, const char *text, size_t length, GError **error)
{
    const char *bad = NULL;
    unsigned line = 1;

    if (g_utf8_validate_len(text, length, &bad)) {
        return true;
    }
    for (const char *p = text; p < bad; p++) {
        line += *p == '\n';
    }
    g_set_error(error, MSK_ERROR, MSK_ERROR_INVALID, "%s:%u: byte 0x%02x is %s", path, line,
                (unsigned char) *bad,
                *bad == '\0' ? "NUL, which a text file must not contain"
                             : "not UTF-8; the file may be in Latin-1 or Windows-1252");
    return false;
}
