/* Preloaded into a node: it starts after an outage of two days, and has run for two more once the file $HAS_RUN exists.
 *
 * libfaketime cannot move the monotonic clock, because Rust gives its deadlines straight to the kernel. */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <linux/futex.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { TWO_DAYS = 2 * 86400 };

static long running(void) {
    int before = errno;
    const char *file = getenv("HAS_RUN");
    long seconds = file && access(file, F_OK) == 0 ? TWO_DAYS : 0;
    errno = before;
    return seconds;
}

long syscall(long number, ...) {
    static long (*real)(long, ...);
    if (!real) real = dlsym(RTLD_NEXT, "syscall");
    long word[6];
    va_list words;
    va_start(words, number);
    for (int at = 0; at < 6; at++) word[at] = va_arg(words, long);
    va_end(words);
    struct timespec deadline;
    if (number == SYS_futex && ((int)word[1] & FUTEX_CMD_MASK) == FUTEX_WAIT_BITSET && word[3]) {
        deadline = *(struct timespec *)word[3];
        deadline.tv_sec = deadline.tv_sec > running() ? deadline.tv_sec - running() : 0;
        word[3] = (long)&deadline;
    }
    return real(number, word[0], word[1], word[2], word[3], word[4], word[5]);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    int result = syscall(SYS_clock_gettime, clock, time);
    if (clock == CLOCK_REALTIME) time->tv_sec += TWO_DAYS + running();
    if (clock == CLOCK_MONOTONIC) time->tv_sec += running();
    return result;
}
