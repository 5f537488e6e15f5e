/* The functions of HotSpot that the JDK's C code calls in an executable. */
#include <dlfcn.h>
#include <jni.h>
#include <sched.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

#define NANOS_PER_SECOND 1000000000L
#define NANOS_PER_MILLI 1000000L

void initialize(void) {}

void JVM_BeforeHalt(void) {}

void JVM_Halt(int status) {
    exit(status);
}

jboolean JVM_IsStaticallyLinked(void) {
    return JNI_TRUE;
}

void *JVM_FindLibraryEntry(void *library, const char *name) {
    return dlsym(library, name);
}

int JVM_ActiveProcessorCount(void) {
    cpu_set_t allowed;
    return sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : sysconf(_SC_NPROCESSORS_ONLN);
}

static jlong nanos(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return now.tv_sec * NANOS_PER_SECOND + now.tv_nsec;
}

jlong JVM_NanoTime(JNIEnv *env, jclass type) {
    return nanos(CLOCK_MONOTONIC);
}

jlong JVM_CurrentTimeMillis(JNIEnv *env, jclass type) {
    return nanos(CLOCK_REALTIME) / NANOS_PER_MILLI;
}

/* Returns the nanoseconds since a second of the epoch, or -1 if that is 2^32 seconds away or more. */
jlong JVM_GetNanoTimeAdjustment(JNIEnv *env, jclass type, jlong second) {
    jlong now = nanos(CLOCK_REALTIME);
    jlong seconds = now / NANOS_PER_SECOND - second;
    return labs(seconds) >= 1L << 32 ? -1 : seconds * NANOS_PER_SECOND + now % NANOS_PER_SECOND;
}

jlong Java_jdk_internal_misc_VM_getNanoTimeAdjustment(JNIEnv *env, jclass type, jlong second) {
    return JVM_GetNanoTimeAdjustment(env, type, second);
}

int jio_vfprintf(FILE *file, const char *format, va_list arguments) {
    return vfprintf(file, format, arguments);
}

int jio_fprintf(FILE *file, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    int length = vfprintf(file, format, arguments);
    va_end(arguments);
    return length;
}

/* Unlike vsnprintf, returns -1 if the text does not fit. */
int jio_vsnprintf(char *to, size_t size, const char *format, va_list arguments) {
    int length = vsnprintf(to, size, format, arguments);
    return length < 0 || (size_t) length >= size ? -1 : length;
}

int jio_snprintf(char *to, size_t size, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    int length = jio_vsnprintf(to, size, format, arguments);
    va_end(arguments);
    return length;
}
