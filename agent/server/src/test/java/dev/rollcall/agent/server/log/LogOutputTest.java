package dev.rollcall.agent.server.log;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.LoggerContext;
import dev.rollcall.client.fixture.Await;
import java.io.ByteArrayOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.Pipe;
import java.util.List;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LogOutputTest {
    private static final int LINE_BYTES = 1_000;

    private final LongAdder dropped = new LongAdder();

    @Test
    void unreadPipeBlocksNoCallerAndKeepsRoomForErrors() throws Exception {
        Pipe pipe = Pipe.open();
        LogOutput output = open(Channels.newOutputStream(pipe.sink()));
        int lines = 3 * LogOutput.QUEUE_BYTES / LINE_BYTES;
        for (int i = 0; i < lines; i++) {
            output.doAppend(line("x".repeat(LINE_BYTES - 1), false));
        }
        long lost = dropped.sum();
        assertTrue(lost > lines / 2 && lost < lines, () -> lost + " of " + lines);

        output.doAppend(line("e".repeat(LINE_BYTES - 1), true));
        byte[] read = Channels.newInputStream(pipe.source()).readNBytes((int) (lines - lost + 1) * LINE_BYTES);
        assertTrue(new String(read, UTF_8).endsWith("e\n"));
        assertEquals(lost, dropped.sum());
        output.stop();
    }

    @Test
    void goesOnAfterAFullDiskAndEndsTheIncompleteLine() {
        ByteArrayOutputStream disk = new ByteArrayOutputStream();
        LogOutput output = open(new FilterOutputStream(disk) {
            @Override
            public void write(int value) throws IOException {
                if (value == '!') {
                    throw new IOException("No space left on device");
                }
                super.write(value);
            }
        });
        List.of("one", "tw!o", "three").forEach(text -> output.doAppend(line(text, false)));

        Await.until("the last line", () -> disk.toString(UTF_8).equals("one\ntw\nthree\n"));
        assertEquals(1, dropped.sum());
        output.stop();
    }

    private LogOutput open(OutputStream out) {
        return new LogOutput(new LoggerContext(), "test", out, dropped);
    }

    private static LogOutput.Line line(String text, boolean important) {
        return new LogOutput.Line((text + "\n").getBytes(UTF_8), important);
    }
}
