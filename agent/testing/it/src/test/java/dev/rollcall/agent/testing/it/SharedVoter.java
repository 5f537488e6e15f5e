package dev.rollcall.agent.testing.it;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** One voter for all tests of a JVM that neither stop it nor change its users. Each test registers services with names of its own. */
public final class SharedVoter {
    private static final AgentProcess VOTER = start();

    private SharedVoter() {}

    /** Returns the client port of the voter, which is ready. */
    public static int port() {
        return VOTER.clientPort();
    }

    private static AgentProcess start() {
        try {
            AgentProcess voter = AgentProcess.singleVoter(
                    "n1", Files.createTempDirectory(Path.of("target").toAbsolutePath(), "shared-voter"));
            Runtime.getRuntime().addShutdownHook(new Thread(voter::close));
            voter.start();
            new AgentMonitor(voter.clientPort()).awaitReady();
            return voter;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
