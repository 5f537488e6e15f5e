package dev.rollcall.deploy.nativeimage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.graalvm.nativeimage.StackValue;
import org.graalvm.nativeimage.UnmanagedMemory;
import org.graalvm.nativeimage.c.function.CFunction;
import org.graalvm.nativeimage.c.type.CCharPointer;
import org.graalvm.nativeimage.c.type.CIntPointer;
import org.graalvm.nativeimage.c.type.CLongPointer;
import org.graalvm.nativeimage.c.type.CTypeConversion;
import org.jspecify.annotations.Nullable;

/**
 * Functions of the GNU C library, with the numbers of Linux. A {@code long} can be an address. Memory is not freed, because only
 * the start of a process allocates it.
 */
final class Libc {
    /** The position of a name is the number of its signal. */
    static final List<String> SIGNALS = List.of(
            ("0 HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP"
                            + " TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS")
                    .split(" ", -1));

    static final int SIGHUP = 1;
    static final int SIGINT = 2;
    static final int SIGQUIT = 3;
    static final int SIGALRM = 14;
    static final int SIGTERM = 15;
    static final int SIGCHLD = 17;
    static final int SIGVTALRM = 26;
    static final int SIGSYS = 31;
    static final long SIG_DFL = 0;
    static final long SIG_IGN = 1;

    static final int M_TRIM_THRESHOLD = -1;
    static final int M_MMAP_THRESHOLD = -3;
    static final int M_ARENA_MAX = -8;

    /** A shell adds this to the number of the signal that has ended a process. */
    static final int SIGNALED = 128;

    private static final int SIG_SETMASK = 2;
    private static final int WNOHANG = 1;
    private static final int RLIMIT_NOFILE = 7;
    private static final int ENOENT = 2;
    private static final int O_RDWR = 2;
    private static final int O_CLOEXEC = 0x80000;
    private static final int F_GETFD = 1;
    private static final int F_SETFD = 2;
    private static final int FD_CLOEXEC = 1;
    private static final int POSIX_SPAWN_SETSIGDEF = 0x04;
    private static final int POSIX_SPAWN_SETSIGMASK = 0x08;
    private static final int POSIX_SPAWN_SETSID = 0x80;

    /** The bits of the signals 32 and 33. */
    private static final long SIGNALS_OF_LIBRARY = 3L << 31;

    /** Room for a {@code sigset_t} or a {@code posix_spawnattr_t}. */
    private static final int STRUCT_BYTES = 512;

    private static final long NO_SIGNALS = struct();
    private static final long ALL_SIGNALS = struct();

    static {
        sigfillset(ALL_SIGNALS);
    }

    record Exit(int pid, int code) {}

    private Libc() {}

    /** Blocks all signals of this thread, or none. Returns whether they were blocked before. */
    static boolean blockSignals(boolean all) {
        long before = struct();
        sigprocmask(SIG_SETMASK, all ? ALL_SIGNALS : NO_SIGNALS, before);
        return SIGNALS.stream()
                .skip(1)
                .allMatch(name ->
                        name.equals("KILL") || name.equals("STOP") || sigismember(before, SIGNALS.indexOf(name)) == 1);
    }

    /** Returns the next blocked signal, or -1 after the timeout. */
    static int awaitSignal(long timeoutMs) {
        CLongPointer time = StackValue.get(2 * Long.BYTES);
        time.write(0, timeoutMs / 1_000);
        time.write(1, timeoutMs % 1_000 * 1_000_000);
        return sigtimedwait(ALL_SIGNALS, 0, time);
    }

    /** Returns a child that has ended; null if there is none. */
    static @Nullable Exit reap() {
        CIntPointer status = StackValue.get(Integer.BYTES);
        int pid = waitpid(-1, status, WNOHANG);
        int signal = status.read() & 0x7f;
        return pid <= 0 ? null : new Exit(pid, signal == 0 ? (status.read() >> 8) & 0xff : SIGNALED + signal);
    }

    /**
     * Starts a program with the descriptors and the environment of this process, and returns its id.
     *
     * @param detached whether it gets a session of its own, without blocked or ignored signals
     */
    static int spawn(List<byte[]> command, boolean detached) throws IOException {
        closeExecutableOnExec();
        long attributes = struct();
        initAttributes(attributes);
        // The C library would leave its own signals ignored, and has no function that adds them to a set.
        CLongPointer defaults = UnmanagedMemory.calloc(STRUCT_BYTES);
        defaults.write(detached ? -1 : SIGNALS_OF_LIBRARY);
        setDefaultSignals(attributes, defaults.rawValue());
        setFlags(attributes, (short)
                (POSIX_SPAWN_SETSIGDEF | (detached ? POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSID : 0)));
        CIntPointer pid = StackValue.get(Integer.BYTES);
        int error = posixSpawn(
                pid, string(command.get(0)), 0, attributes, strings(command), strings(ownStrings("environ")));
        if (error != 0) {
            throw new IOException("cannot start a process: " + CTypeConversion.toJavaString(strerror(error)));
        }
        return pid.read();
    }

    /** Replaces this process with a program. If that fails, says why and returns the exit code of a shell. */
    static int exec(List<byte[]> command) throws IOException {
        closeExecutableOnExec();
        CIntPointer errno = errnoLocation();
        execvp(string(command.get(0)), strings(command));
        int error = errno.read();
        NativeMain.report("cannot run '" + new String(command.get(0), StandardCharsets.UTF_8) + "': "
                + CTypeConversion.toJavaString(strerror(error)));
        return error == ENOENT ? 127 : 126;
    }

    /**
     * Occupies the standard streams that the caller has closed, until the next exec. Otherwise a file would get such a number, and
     * Java would leave {@code /dev/null} in its place.
     */
    static void holdClosedStreams() {
        for (int descriptor = 0; descriptor <= 2; descriptor++) {
            if (fcntl(descriptor, F_GETFD, 0) < 0) {
                open(string("/dev/null".getBytes(StandardCharsets.US_ASCII)), O_RDWR | O_CLOEXEC);
            }
        }
    }

    /** The runtime keeps the executable open, and would pass that descriptor on to other programs. */
    private static void closeExecutableOnExec() throws IOException {
        Path executable = Files.readSymbolicLink(Path.of("/proc/self/exe"));
        try (DirectoryStream<Path> descriptors = Files.newDirectoryStream(Path.of("/proc/self/fd"))) {
            for (Path descriptor : descriptors) {
                if (Files.readSymbolicLink(descriptor).equals(executable)) {
                    fcntl(Integer.parseInt(descriptor.getFileName().toString()), F_SETFD, FD_CLOEXEC);
                }
            }
        }
    }

    /** Returns the strings of {@code cmdline} or {@code environ}, which need not be text. */
    static List<byte[]> ownStrings(String file) throws IOException {
        String[] strings = Files.readString(Path.of("/proc/self", file), StandardCharsets.ISO_8859_1)
                .split("\0", -1);
        return Stream.of(strings)
                .limit(strings.length - 1L)
                .map(bytes -> bytes.getBytes(StandardCharsets.ISO_8859_1))
                .toList();
    }

    /** Raises the limit of open files to the hard limit, if it is below a number. */
    static void raiseOpenFiles(long below) {
        CLongPointer limits = StackValue.get(2 * Long.BYTES);
        if (getrlimit(RLIMIT_NOFILE, limits) == 0 && limits.read(0) < below) {
            limits.write(0, limits.read(1));
            setrlimit(RLIMIT_NOFILE, limits);
        }
    }

    private static long struct() {
        CCharPointer memory = UnmanagedMemory.calloc(STRUCT_BYTES);
        return memory.rawValue();
    }

    private static long string(byte[] bytes) {
        CCharPointer memory = UnmanagedMemory.calloc(bytes.length + 1);
        for (int i = 0; i < bytes.length; i++) {
            memory.write(i, bytes[i]);
        }
        return memory.rawValue();
    }

    private static long strings(List<byte[]> strings) {
        CLongPointer memory = UnmanagedMemory.calloc((strings.size() + 1) * Long.BYTES);
        for (int i = 0; i < strings.size(); i++) {
            memory.write(i, string(strings.get(i)));
        }
        return memory.rawValue();
    }

    @CFunction
    static native int getpid();

    @CFunction
    static native int getppid();

    @CFunction
    static native int setsid();

    @CFunction
    static native int kill(int pid, int signal);

    @CFunction
    static native long signal(int signal, long handler);

    @CFunction
    static native int mallopt(int parameter, int value);

    @CFunction("malloc_trim")
    static native int trimHeap(long keptBytes);

    @CFunction
    private static native int open(long path, int flags);

    @CFunction
    private static native int fcntl(int descriptor, int command, int argument);

    @CFunction
    private static native int sigfillset(long set);

    @CFunction
    private static native int sigismember(long set, int signal);

    @CFunction
    private static native int sigprocmask(int how, long set, long before);

    @CFunction
    private static native int sigtimedwait(long set, long info, CLongPointer timeout);

    @CFunction
    private static native int waitpid(int pid, CIntPointer status, int options);

    @CFunction
    private static native int execvp(long file, long arguments);

    @CFunction("posix_spawnattr_init")
    private static native int initAttributes(long attributes);

    @CFunction("posix_spawnattr_setsigdefault")
    private static native int setDefaultSignals(long attributes, long set);

    @CFunction("posix_spawnattr_setflags")
    private static native int setFlags(long attributes, short flags);

    @CFunction("posix_spawn")
    private static native int posixSpawn(
            CIntPointer pid, long file, long actions, long attributes, long arguments, long environment);

    @CFunction("__errno_location")
    private static native CIntPointer errnoLocation();

    @CFunction
    private static native CCharPointer strerror(int error);

    @CFunction
    private static native int getrlimit(int resource, CLongPointer limits);

    @CFunction
    private static native int setrlimit(int resource, CLongPointer limits);
}
