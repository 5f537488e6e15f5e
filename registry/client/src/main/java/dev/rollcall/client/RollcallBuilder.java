package dev.rollcall.client;

import static dev.rollcall.client.Instance.require;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.wire.HttpAgent;
import dev.rollcall.client.wire.PemFiles;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The agents, credentials, timeouts and limits of a {@link Rollcall}. An invalid value throws {@link IllegalArgumentException}. */
public final class RollcallBuilder {
    private static final PemFiles NO_FILES = new PemFiles(null, null, null);

    List<Authority> agents = List.of(new Authority("127.0.0.1", 2379));
    String zone = "";
    Duration firstListTimeout = Duration.ofSeconds(5);
    Duration silenceTimeout = Duration.ofSeconds(40);
    Duration maxBackoff = Duration.ofSeconds(5);
    int maxTargets = 1_000;

    @Nullable
    Path cacheDirectory;

    Duration cacheMaxAge = Duration.ofHours(1);
    System.Logger log = System.getLogger(Rollcall.class.getName());

    private boolean tls;
    private PemFiles files = NO_FILES;
    private @Nullable String token;

    RollcallBuilder() {}

    /**
     * Sets the agents as {@code host:port}; by default {@code 127.0.0.1:2379}. Either all or none begin with {@code https://}.
     * The first one that works is used. An instance that has the address of the first agent stays with it.
     */
    public RollcallBuilder agents(String... addresses) {
        agents = HttpAgent.parseAddresses(addresses);
        tls = addresses[0].startsWith("https://");
        return this;
    }

    /** Sets the token for registrations and lookups in a cluster with authentication. */
    public RollcallBuilder token(String text) {
        token = HttpAgent.parseToken(text);
        return this;
    }

    /** Sets the CA certificates that agents are verified with, in PEM; by default those of the JVM. The file may be replaced later. */
    public RollcallBuilder caFile(Path file) {
        files = new PemFiles(file, files.certificate(), files.key());
        return this;
    }

    /** Sets the client certificate and its private key, in PEM. The files may be replaced later. */
    public RollcallBuilder certificate(Path certificate, Path key) {
        files = new PemFiles(files.ca(), certificate, key);
        return this;
    }

    /** Sets the zone of this process, whose endpoints it prefers, and which its instances get; none by default. */
    public RollcallBuilder zone(String name) {
        zone = Objects.requireNonNull(name, "zone");
        return this;
    }

    /** Sets how long a caller waits for the first list of a target; 5 s by default. */
    public RollcallBuilder firstListTimeout(Duration timeout) {
        firstListTimeout = positive("firstListTimeout", timeout);
        return this;
    }

    /** Sets the time without data after which a stream is opened again; 40 s by default. Agents send a comment every 15 s. */
    public RollcallBuilder silenceTimeout(Duration timeout) {
        silenceTimeout = positive("silenceTimeout", timeout);
        return this;
    }

    /** Sets the maximum delay before the next agent is tried; 5 s by default. */
    public RollcallBuilder maxBackoff(Duration backoff) {
        maxBackoff = positive("maxBackoff", backoff);
        return this;
    }

    /** Sets how many targets can be followed at the same time, each with one connection; 1,000 by default. */
    public RollcallBuilder maxTargets(int targets) {
        require(targets > 0, "maxTargets must be at least 1: " + targets);
        maxTargets = targets;
        return this;
    }

    /** Sets a directory for the last endpoint lists, which are used if no agent responds at the start; none by default. */
    public RollcallBuilder cacheDirectory(@Nullable Path directory) {
        cacheDirectory = directory;
        return this;
    }

    /** Sets the maximum age of a cached list; 1 h by default. */
    public RollcallBuilder cacheMaxAge(Duration age) {
        cacheMaxAge = positive("cacheMaxAge", age);
        return this;
    }

    /** Sets the logger; by default the JDK's logger named {@code dev.rollcall.client.Rollcall}. */
    public RollcallBuilder logger(System.Logger logger) {
        log = Objects.requireNonNull(logger, "logger");
        return this;
    }

    /** Creates a client, which connects when it is first used. */
    public Rollcall build() {
        require(tls || files.equals(NO_FILES), "certificates need agents that begin with https://");
        return new Rollcall.Internal(this);
    }

    HttpAgent connect(Authority agent, Duration timeout) {
        return new HttpAgent(agent, tls ? files : null, token, timeout);
    }

    private static Duration positive(String name, Duration time) {
        require(time.toMillis() > 0, name + " must be at least 1 ms: " + time);
        return time;
    }
}
