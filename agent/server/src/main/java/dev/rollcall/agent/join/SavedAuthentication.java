package dev.rollcall.agent.join;

import dev.rollcall.agent.discovery.access.AuthenticationState;
import dev.rollcall.common.file.AtomicFile;
import dev.rollcall.common.file.PrivateFiles;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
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

    private SavedAuthentication(Path file, String owner) {
        this.file = file;
        this.owner = owner;
    }

    /** Gives the state the saved answer, which blocks, and saves all later ones. */
    public static void keep(Vertx vertx, Path file, String owner, AuthenticationState state) {
        SavedAuthentication saved = new SavedAuthentication(file, owner);
        saved.read(state);
        state.saveWith(enabled -> {
            saved.latest = enabled;
            var unused = vertx.executeBlocking(Executors.callable(saved::write), false);
        });
    }

    private synchronized void read(AuthenticationState state) {
        try {
            String text = Files.readString(file);
            if (text.equals(encode(true)) || text.equals(encode(false))) {
                written = text.equals(encode(true));
                state.assume(written);
            }
        } catch (IOException missing) {
            log.debug("no saved state of authentication: {}", missing.toString());
        }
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
