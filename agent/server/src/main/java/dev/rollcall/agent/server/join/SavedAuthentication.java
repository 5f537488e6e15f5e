package dev.rollcall.agent.server.join;

import dev.rollcall.agent.discovery.access.AuthenticationState;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file with the last answer of the store to whether authentication is enabled, for a start during an outage. It counts only
 * for the same {@link ListOwner#name}: an agent that has got a user expects another answer. Thread-safe.
 */
public final class SavedAuthentication {
    private static final Logger log = LoggerFactory.getLogger(SavedAuthentication.class);

    private final Path file;
    private final String owner;
    private volatile boolean latest;
    /** What the file says; null if it does not count. */
    private @Nullable Boolean written;

    private SavedAuthentication(AgentConfig config) {
        this.file = config.storage().dataDir().resolve("authentication.json");
        this.owner = ListOwner.nameOf(config);
    }

    /** Returns the file if it says that authentication is enabled, otherwise null. Blocks. */
    public static @Nullable Path ifEnabled(AgentConfig config) {
        SavedAuthentication saved = new SavedAuthentication(config);
        return Boolean.TRUE.equals(saved.read()) ? saved.file : null;
    }

    /** Gives the state the saved answer, which blocks, and saves all later ones. */
    public static void keep(Vertx vertx, AgentConfig config, AuthenticationState state) {
        SavedAuthentication saved = new SavedAuthentication(config);
        Optional.ofNullable(saved.read()).ifPresent(state::assume);
        state.saveWith(enabled -> {
            saved.latest = enabled;
            var unused = vertx.executeBlocking(Executors.callable(saved::write), false);
        });
    }

    private synchronized @Nullable Boolean read() {
        try {
            String text = Files.readString(file);
            if (text.equals(encode(true)) || text.equals(encode(false))) {
                written = text.equals(encode(true));
            }
        } catch (IOException missing) {
            log.debug("no saved state of authentication: {}", missing.toString());
        }
        return written;
    }

    private String encode(boolean enabled) {
        return JsonObject.of("owner", owner, "enabled", enabled).encode() + "\n";
    }

    private synchronized void write() {
        boolean enabled = latest;
        if (written != null && written == enabled) {
            return;
        }
        written = null;
        try {
            // First, so that a full disk leaves no outdated answer.
            Files.deleteIfExists(file);
            PrivateFiles.createParents(file);
            try (AtomicFile next = new AtomicFile(file.resolveSibling(file.getFileName() + ".tmp"))) {
                next.write(encode(enabled).getBytes(StandardCharsets.UTF_8));
                next.commit(file);
            }
            PrivateFiles.forceDirectoryOf(file);
            written = enabled;
        } catch (IOException e) {
            log.warn(
                    "cannot save whether authentication is enabled, which a restart without voters needs to serve other hosts: {};"
                            + " make --data-dir writable, or free some space",
                    e.toString());
        }
    }
}
