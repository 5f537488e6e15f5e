/* The C functions that the runtime of an executable declares with @CFunction, for Linux on x86-64. */
#include <cpuid.h>
#include <errno.h>
#include <fcntl.h>
#include <semaphore.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "amd64cpufeatures.h"

/* The processor, up to x86-64-v3. */

#define HAS(name) (__builtin_cpu_supports(name) != 0)
#define ERMS_BIT (1u << 9)

void determineCPUFeatures(CPUFeatures *cpu) {
    unsigned eax, ebx, ecx, edx;
    __builtin_cpu_init();
    cpu->fCX8 = cpu->fCMOV = cpu->fFXSR = cpu->fMMX = cpu->fSSE = cpu->fSSE2 = cpu->fTSC = cpu->fFLUSH = 1;
    cpu->fSSE3 = HAS("sse3");
    cpu->fSSSE3 = HAS("ssse3");
    cpu->fSSE4_1 = HAS("sse4.1");
    cpu->fSSE4_2 = HAS("sse4.2");
    cpu->fPOPCNT = HAS("popcnt");
    cpu->fLZCNT = HAS("lzcnt");
    cpu->fAVX = HAS("avx");
    cpu->fVZEROUPPER = HAS("avx");
    cpu->fAVX2 = HAS("avx2");
    cpu->fAES = HAS("aes");
    cpu->fCLMUL = HAS("pclmul");
    cpu->fBMI1 = HAS("bmi");
    cpu->fBMI2 = HAS("bmi2");
    cpu->fADX = HAS("adx");
    cpu->fSHA = HAS("sha");
    cpu->fFMA = HAS("fma");
    cpu->fF16C = HAS("f16c");
    cpu->fERMS = __get_cpuid_count(7, 0, &eax, &ebx, &ecx, &edx) && (ebx & ERMS_BIT);
}

/* Returns 1 if a feature is missing. The argument is a CPUFeatures of the required ones, with all bits inverted. */
int checkCPUFeatures(const unsigned char *not_required) {
    CPUFeatures cpu = {0};
    determineCPUFeatures(&cpu);
    const unsigned char *present = (const unsigned char *) &cpu;
    for (size_t i = 0; i < sizeof cpu; i++) {
        if ((present[i] | not_required[i]) != 0xff) {
            return 1;
        }
    }
    return 0;
}

int checkCPUFeaturesOrExit(const unsigned char *not_required, const char *message) {
    if (checkCPUFeatures(not_required)) {
        fprintf(stderr, "%s\n", message);
        exit(EXIT_FAILURE);
    }
    return 0;
}

/* The process. */

char **getEnviron(void) {
    return environ;
}

int getThreadId(void) {
    return syscall(SYS_gettid);
}

/* ThreadMXBean reports a thread's time in user mode as unknown. */
long getThreadUserTimeSlow(int thread) {
    return -1;
}

char *findJavaTZ_md(const char *java_home);

char *SVM_FindJavaTZmd(const char *windows_mappings, int length) {
    return findJavaTZ_md("");
}

/* Variadic functions, which Java cannot call. */

void *mremapP(void *from, size_t size, size_t new_size, int flags, void *to) {
    return mremap(from, size, new_size, flags, to);
}

int openSII(const char *path, int flags, int mode) {
    return open(path, flags, mode);
}

int openatISII(int directory, const char *path, int flags, int mode) {
    return openat(directory, path, flags, mode);
}

int fprintfSD(FILE *file, const char *format, const char *text, int number) {
    return fprintf(file, format, text, number);
}

/* Signals. The handler counts them and wakes the one Java thread that dispatches them. */

static sem_t wake;
static atomic_int opened;
static atomic_int pending[NSIG];

static void count_signal(int number) {
    int saved = errno;
    pending[number]++;
    sem_post(&wake);
    errno = saved;
}

int cSunMiscSignal_open(void) {
    return atomic_exchange(&opened, 1) ? 1 : sem_init(&wake, 0, 0);
}

int cSunMiscSignal_close(void) {
    opened = 0;
    return 0;
}

int cSunMiscSignal_awaitSemaphore(void) {
    return sem_wait(&wake) == 0 || errno == EINTR ? 0 : -1;
}

int cSunMiscSignal_signalSemaphore(void) {
    return sem_post(&wake);
}

int cSunMiscSignal_signalRangeCheck(int number) {
    return number > 0 && number < NSIG;
}

sighandler_t cSunMiscSignal_signalHandlerFunctionPointer(void) {
    return count_signal;
}

int cSunMiscSignal_checkPendingSignal(void) {
    for (int number = 1; number < NSIG; number++) {
        if (pending[number] > 0) {
            pending[number]--;
            return number;
        }
    }
    return -1;
}
