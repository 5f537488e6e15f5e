package dev.rollcall.agent.storeclient.identity;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.runtime.UserDirectories;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A running agent on this host whose identity this user may read. Commands use it if they are given no credentials.
 *
 * @param endpoint its client port
 */
public record LocalAgent(OwnIdentity identity, StoreEndpoint endpoint) {
    /** Has the process id and the endpoint. */
    private static final String LISTENER = "listener";

    /** That of the package. */
    private static final Path SYSTEM_DATA = Path.of("/var/lib/rollcall/data");

    /** Lets commands find this agent, also if its data directory is not the default one. */
    public void announce(Map<String, String> environment) throws IOException {
        Path directory = identity.directory().toAbsolutePath();
        AtomicFile.replace(
                directory.resolve(LISTENER), ".next", ProcessHandle.current().pid() + "\n" + endpoint);
        Path note = note(environment, endpoint.port());
        if (note != null) {
            PrivateFiles.createParents(note);
            AtomicFile.replace(note, "." + ProcessHandle.current().pid(), directory.toString());
        }
    }

    private static @Nullable Path note(Map<String, String> environment, int port) {
        Path state = UserDirectories.state(environment);
        return state == null ? null : state.resolve("agent-" + port);
    }

    /**
     * Returns the agent with the data directory in {@code ROLLCALL_DATA_DIR}, else that of this user, else that of the package.
     *
     * @param port of its client port; 0 for the default one, or any in that data directory
     */
    public static @Nullable LocalAgent find(Map<String, String> environment, int port, int defaultPort)
            throws IOException {
        String data = environment.getOrDefault("ROLLCALL_DATA_DIR", "");
        LocalAgent given = data.isBlank() ? null : in(Path.of(data, OwnIdentity.IN_DATA), port);
        int wanted = port == 0 ? defaultPort : port;
        Path note = note(environment, wanted);
        LocalAgent noted = given == null && note != null && Files.isReadable(note)
                ? in(Path.of(Files.readString(note)), wanted)
                : given;
        return noted == null ? in(SYSTEM_DATA.resolve(OwnIdentity.IN_DATA), wanted) : noted;
    }

    private static @Nullable LocalAgent in(Path directory, int port) throws IOException {
        if (!OwnIdentity.existsIn(directory) || !Files.isReadable(directory.resolve(LISTENER))) {
            return null;
        }
        String[] lines = Files.readString(directory.resolve(LISTENER)).split("\n", 2);
        if (lines.length < 2
                || !lines[0].matches("\\d{1,18}")
                || ProcessHandle.of(Long.parseLong(lines[0])).isEmpty()) {
            return null;
        }
        StoreEndpoint endpoint = StoreEndpoint.parse(lines[1]);
        return port == 0 || endpoint.port() == port ? new LocalAgent(OwnIdentity.open(directory), endpoint) : null;
    }
}
