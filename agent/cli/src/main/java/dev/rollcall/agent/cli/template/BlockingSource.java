package dev.rollcall.agent.cli.template;

import dev.rollcall.client.wire.Daemons;
import dev.rollcall.client.wire.EventStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.concurrent.atomic.AtomicBoolean;

/** Gives the client's streams the connections of a command, which know its login and explain failures by its flags. */
record BlockingSource(TemplateFeeds.Agent agent) implements EventStream.Source {
    private static final String ENDED = "the connection to the agent has ended";

    /** A cancelled stream ends with its next event or heartbeat. */
    @Override
    public Runnable open(String path, EventStream.Sink sink) {
        AtomicBoolean cancelled = new AtomicBoolean();
        Daemons.thread("feed " + path, () -> copy(path, sink, cancelled)).start();
        return () -> cancelled.set(true);
    }

    private void copy(String path, EventStream.Sink sink, AtomicBoolean cancelled) {
        boolean opened = false;
        try (InputStream body = agent.open(path)) {
            opened = true;
            byte[] buffer = new byte[8_192];
            for (int length; !cancelled.get() && (length = body.read(buffer)) >= 0; ) {
                sink.received(Arrays.copyOf(buffer, length)).join();
            }
            sink.ended(ENDED);
        } catch (IOException | RuntimeException e) {
            sink.ended(opened ? ENDED : String.valueOf(e.getMessage()));
        }
    }
}
