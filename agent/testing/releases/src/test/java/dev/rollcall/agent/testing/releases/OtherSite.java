package dev.rollcall.agent.testing.releases;

import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.Vertx;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import java.io.IOException;
import java.nio.file.Path;

/**
 * The site west of the recorded data. A stored link has a fixed address, which this object holds and forwards to a voter. So an
 * agent that opens the data reaches no other program, and concurrent builds take turns.
 */
final class OtherSite implements AutoCloseable {
    static final String MEMBER = "w1";

    /** Lies below the ports that other tests get. */
    static final int PORT = 9_379;

    /** The port also stands for a failing instance that still serves. One that drops its connections at once has no process. */
    private static final long HOLD_MS = 3_000;

    /** Does not run until a test starts it. */
    final AgentProcess voter;

    private final Vertx vertx = Vertx.vertx();
    private final NetClient client = vertx.createNetClient();

    OtherSite(Path directory) throws IOException {
        voter = StoredData.withUser(AgentProcess.singleVoter(MEMBER, directory), directory);
        Await.until("port " + PORT + " is free for the recorded link", 300, () -> {
            vertx.createNetServer()
                    .connectHandler(this::forward)
                    .listen(PORT, "127.0.0.1")
                    .await();
            return true;
        });
    }

    private void forward(NetSocket inbound) {
        inbound.pause();
        client.connect(voter.clientPort(), "127.0.0.1")
                .onSuccess(outbound -> {
                    inbound.pipeTo(outbound);
                    outbound.pipeTo(inbound);
                })
                .onFailure(cause -> vertx.setTimer(HOLD_MS, id -> inbound.close()));
    }

    void start() {
        voter.start();
        new AgentMonitor(voter.clientPort()).awaitReady();
    }

    @Override
    public void close() {
        voter.close();
        Await.value(vertx.close());
    }
}
