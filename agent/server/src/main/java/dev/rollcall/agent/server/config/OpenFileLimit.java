package dev.rollcall.agent.server.config;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The process's limit of open files (RLIMIT_NOFILE) and the part of it that client connections may use. The rest is
 * reserved, so that clients cannot exhaust the descriptors of the store, peers, upstream connections and health checks.
 *
 * @param files the limit; {@link Long#MAX_VALUE} if there is none
 * @param reserved descriptors that client connections cannot use
 */
public record OpenFileLimit(long files, long reserved) {
    private static final Path LIMITS = Path.of("/proc/self/limits");
    private static final Pattern SOFT_LIMIT = Pattern.compile("(?m)^Max open files +(\\d+)");

    /** Jars, logs, event loops and listening sockets. Measured: 91 on a voter with two event loops. */
    private static final long PROCESS = 128;
    /** Upstream connections, member status requests, name servers, and connections that are being refused. */
    private static final long OUTGOING = 64;
    /** SQLite files, snapshots, six connections per peer, and 64 connections before their handshake. */
    private static final long VOTER = 128;

    private static final long CHECK = 2;
    /** If the limit is below the reserve, clients still get this fraction of it. */
    private static final long MIN_CLIENT_FRACTION = 8;

    private static final long FEW_CONNECTIONS = 512;

    /**
     * Reads the limit of this process. The JVM raises the soft limit to the hard limit at startup.
     *
     * @param checks number of health checks that the agent runs
     */
    public static OpenFileLimit ofThisProcess(ConfiguredRole role, int checks) {
        try {
            return of(parse(Files.readString(LIMITS)), role, checks);
        } catch (IOException notLinux) {
            // Without /proc only the heap limits the connections.
            return of(Long.MAX_VALUE, role, checks);
        }
    }

    static OpenFileLimit of(long files, ConfiguredRole role, int checks) {
        return new OpenFileLimit(
                files, PROCESS + OUTGOING + (role == ConfiguredRole.CLIENT ? 0 : VOTER) + CHECK * checks);
    }

    /** Returns the same limit with more descriptors reserved. */
    public OpenFileLimit reserving(long more) {
        return new OpenFileLimit(files, reserved + more);
    }

    /** The soft limit in the content of {@code /proc/self/limits}. */
    static long parse(String limits) {
        Matcher line = SOFT_LIMIT.matcher(limits);
        return line.find() ? Long.parseLong(line.group(1)) : Long.MAX_VALUE;
    }

    /** Maximum number of client connections, including event streams. */
    public long clientConnections() {
        return Math.max(files / MIN_CLIENT_FRACTION, files - reserved);
    }

    /** A warning to log at startup if the limit allows only few client connections; otherwise null. */
    public @Nullable String warning() {
        return clientConnections() >= FEW_CONNECTIONS
                ? null
                : "the limit of " + files + " open files allows only " + clientConnections()
                        + " client connections: raise it to " + (reserved + FEW_CONNECTIONS)
                        + " or more (ulimit -n, LimitNOFILE= in a systemd unit)";
    }
}
