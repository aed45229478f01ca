// SPDX-License-Identifier: Apache-2.0
//
// An LD_PRELOAD library that injects disk faults into a node's system calls on selected files. $FAULTY_DISK_CONTROL
// names a one-page file that is shared with the test:
//
//   byte 0      '1' while the fault is active
//   byte 1..    CALLS FAULT TIMES PATTERN, zero-terminated, for example
//               "fdatasync,fsync EIO 1 *.log". FAULT is an errno, NONE, SHORT, HANG or SLOW
//               (each call takes 0.7 s, one at a time); TIMES 0 means unlimited;
//               PATTERN must match the whole path, and its * matches slashes too.
//               The path of a syncfs is its directory with a trailing slash.
//   byte 4088   the number of calls that hit the fault, as 8 bytes in native byte order
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <limits.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/uio.h>
#include <time.h>
#include <unistd.h>

#define PAGE 4096
#define HITS_AT 4088
#define SHORT_WRITE (-1)
#define HANG (-2)
#define SLOW (-700)
#define SLOW_US 700000

static char *control;

__attribute__((constructor)) static void attach(void) {
    const char *name = getenv("FAULTY_DISK_CONTROL");
    int file = name == NULL ? -1 : open(name, O_RDWR | O_CLOEXEC);
    void *page = file < 0 ? MAP_FAILED : mmap(NULL, PAGE, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (page == MAP_FAILED) {
        fprintf(stderr, "faulty_disk: cannot map the control file\n");
        _exit(99);
    }
    close(file);
    control = page;
}

static int is_armed(void) {
    return control != NULL && __atomic_load_n(control, __ATOMIC_ACQUIRE) == '1';
}

static int fault_code(const char *fault) {
    if (strcmp(fault, "NONE") == 0) return 0;
    if (strcmp(fault, "EIO") == 0) return EIO;
    if (strcmp(fault, "ENOSPC") == 0) return ENOSPC;
    if (strcmp(fault, "EMFILE") == 0) return EMFILE;
    if (strcmp(fault, "SHORT") == 0) return SHORT_WRITE;
    if (strcmp(fault, "HANG") == 0) return HANG;
    if (strcmp(fault, "SLOW") == 0) return SLOW;
    fprintf(stderr, "faulty_disk: unknown fault %s\n", fault);
    _exit(99);
}

// Waits like a call to a disk that serves one call at a time, in order of arrival.
static void wait_for_slow_disk(void) {
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    static long long free_at_us;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    long long now_us = now.tv_sec * 1000000LL + now.tv_nsec / 1000;
    pthread_mutex_lock(&lock);
    long long end_us = free_at_us = (free_at_us > now_us ? free_at_us : now_us) + SLOW_US;
    pthread_mutex_unlock(&lock);
    struct timespec end = {end_us / 1000000, end_us % 1000000 * 1000};
    while (clock_nanosleep(CLOCK_MONOTONIC, TIMER_ABSTIME, &end, NULL) == EINTR) continue;
}

// Returns the fault to inject (an errno or SHORT_WRITE), or 0 for none. HANG blocks until the fault is cleared.
static int fault(const char *call, const char *path) {
    char rule[PAGE], calls[128], name[16], pattern[PATH_MAX];
    unsigned long times;
    if (!is_armed()) return 0;
    memcpy(rule, control + 1, HITS_AT - 1);
    rule[HITS_AT - 1] = 0;
    if (sscanf(rule, "%127s %15s %lu %4095s", calls, name, &times, pattern) != 4) return 0;
    const char *at = strstr(calls, call);
    size_t length = strlen(call);
    while (at != NULL && !((at == calls || at[-1] == ',') && (at[length] == 0 || at[length] == ',')))
        at = strstr(at + 1, call);
    if (at == NULL || fnmatch(pattern, path, 0) != 0) return 0;
    unsigned long *hits = (unsigned long *) (control + HITS_AT);
    if (__atomic_fetch_add(hits, 1, __ATOMIC_ACQ_REL) >= times && times != 0) {
        __atomic_fetch_sub(hits, 1, __ATOMIC_ACQ_REL);
        return 0;
    }
    int code = fault_code(name);
    if (code == SLOW) {
        wait_for_slow_disk();
        return 0;
    }
    if (code != HANG) return code;
    while (is_armed()) usleep(1000);
    return 0;
}

static int fault_at(const char *call, int file) {
    char link[64], path[PATH_MAX];
    if (!is_armed()) return 0;
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    ssize_t length = readlink(link, path, sizeof path - 2);
    if (length < 0) return 0;
    // A syncfs also flushes the files in its directory, so "directory/*" must match it.
    if (strcmp(call, "syncfs") == 0) path[length++] = '/';
    path[length] = 0;
    return fault(call, path);
}

#define REAL(result, name, ...)                                  \
    static result (*real)(__VA_ARGS__);                          \
    if (real == NULL) real = (result (*)(__VA_ARGS__)) dlsym(RTLD_NEXT, name)

#define FAIL_IF(code) \
    if ((code) > 0) { \
        errno = (code); \
        return -1; \
    }

#define SYNC(name)                       \
    int name(int file) {                 \
        REAL(int, #name, int);           \
        int code = fault_at(#name, file); \
        FAIL_IF(code)                    \
        return real(file);               \
    }

SYNC(fsync)
SYNC(fdatasync)
SYNC(syncfs)

// Java's foreign function API looks syncfs up in the C library's handle, which bypasses preloaded libraries.
void *dlsym(void *handle, const char *name) {
    static void *(*real)(void *, const char *);
    // The versions of current systems, and of older ones on x86-64 and AArch64.
    if (real == NULL) real = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.34");
    if (real == NULL) real = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.2.5");
    if (real == NULL) real = dlvsym(RTLD_NEXT, "dlsym", "GLIBC_2.17");
    if (handle != RTLD_NEXT && strcmp(name, "syncfs") == 0) return syncfs;
    // The result depends on the caller's address, which a tail call (-O2) preserves.
    return real(handle, name);
}

static size_t write_size(size_t bytes, int code) {
    return code == SHORT_WRITE && bytes > 1 ? bytes / 2 : bytes;
}

ssize_t write(int file, const void *from, size_t bytes) {
    REAL(ssize_t, "write", int, const void *, size_t);
    int code = fault_at("write", file);
    FAIL_IF(code)
    return real(file, from, write_size(bytes, code));
}

ssize_t writev(int file, const struct iovec *from, int count) {
    REAL(ssize_t, "writev", int, const struct iovec *, int);
    int code = fault_at("write", file);
    FAIL_IF(code)
    return code == SHORT_WRITE && from[0].iov_len > 0
            ? write(file, from[0].iov_base, write_size(from[0].iov_len, code))
            : real(file, from, count);
}

#define PWRITE(name)                                               \
    ssize_t name(int file, const void *from, size_t bytes, off_t at) { \
        REAL(ssize_t, #name, int, const void *, size_t, off_t);    \
        int code = fault_at("write", file);                        \
        FAIL_IF(code)                                              \
        return real(file, from, write_size(bytes, code), at);      \
    }

PWRITE(pwrite)
PWRITE(pwrite64)

// Faults apply only to files that are opened for writing.
#define OPEN(name)                                       \
    int name(const char *path, int flags, ...) {         \
        REAL(int, #name, const char *, int, ...);        \
        va_list rest;                                    \
        va_start(rest, flags);                           \
        int mode = va_arg(rest, int);                    \
        va_end(rest);                                    \
        int code = (flags & O_ACCMODE) == O_RDONLY ? 0 : fault("open", path); \
        FAIL_IF(code)                                    \
        return real(path, flags, mode);                  \
    }

OPEN(open)
OPEN(open64)

#define OPENAT(name)                                           \
    int name(int directory, const char *path, int flags, ...) { \
        REAL(int, #name, int, const char *, int, ...);         \
        va_list rest;                                          \
        va_start(rest, flags);                                 \
        int mode = va_arg(rest, int);                          \
        va_end(rest);                                          \
        int code = (flags & O_ACCMODE) == O_RDONLY ? 0 : fault("open", path); \
        FAIL_IF(code)                                          \
        return real(directory, path, flags, mode);             \
    }

OPENAT(openat)
OPENAT(openat64)
