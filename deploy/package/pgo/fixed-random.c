/* Linked into the instrumented sensor alone: with fixed hash keys, every training run counts the same. */
#include <string.h>
#include <sys/random.h>

ssize_t getrandom(void *buffer, size_t length, unsigned int flags) {
    (void)flags;
    memset(buffer, 1, length);
    return (ssize_t)length;
}
