package dev.rollcall.agent.server.log;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.Pipe;
import java.nio.channels.WritableByteChannel;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class LogWriterTest {
    private static final int LINE_BYTES = 1_000;

    private final BlockingQueue<Long> reports = new LinkedBlockingQueue<>();

    /** A disk that can be full. The first write on a full disk accepts two bytes, the next one fails. */
    private static final class Disk implements WritableByteChannel {
        private final ByteArrayOutputStream content = new ByteArrayOutputStream();
        private final AtomicBoolean full = new AtomicBoolean();
        private boolean partial;

        @Override
        public int write(ByteBuffer bytes) throws IOException {
            if (full.get() && (partial || bytes.remaining() < 2)) {
                throw new IOException("No space left on device");
            }
            partial = full.get();
            byte[] accepted = new byte[full.get() ? 2 : bytes.remaining()];
            bytes.get(accepted);
            content.writeBytes(accepted);
            return accepted.length;
        }

        @Override
        public boolean isOpen() {
            return true;
        }

        @Override
        public void close() {}
    }

    @Test
    void unreadPipeBlocksNeitherCallerNorExit() throws Exception {
        Pipe pipe = Pipe.open();
        LogWriter writer = LogWriter.start(pipe.sink(), reports::add);
        int lines = (int) (3 * LogWriter.QUEUE_BYTES / LINE_BYTES);
        for (int i = 0; i < lines; i++) {
            writer.offer(false, line("x"));
        }
        long dropped = writer.dropped();
        assertTrue(dropped > lines / 2 && dropped < lines, () -> dropped + " of " + lines);
        assertFalse(writer.flush());
        // Part of the queue is reserved for errors.
        writer.offer(true, line("the error"));
        assertEquals(dropped, writer.dropped());

        byte[] read = new byte[(int) (lines - dropped + 1) * LINE_BYTES];
        ByteBuffer buffer = ByteBuffer.wrap(read);
        while (buffer.hasRemaining()) {
            pipe.source().read(buffer);
        }
        assertTrue(new String(read, StandardCharsets.UTF_8).stripTrailing().endsWith("the error"));
        assertTrue(writer.flush());
        // A writer that was still filling the pipe has reported some of them already.
        long reported = 0;
        while (reported < dropped) {
            reported += reports.take();
        }
        assertEquals(dropped, reported);
    }

    @Test
    void countsFailedLinesAndTerminatesIncompleteOnes() throws Exception {
        Disk disk = new Disk();
        LogWriter writer = LogWriter.start(disk, reports::add);
        writer.offer(false, bytes("one\n"));
        assertTrue(writer.flush());
        disk.full.set(true);
        writer.offer(false, bytes("two\n"));
        writer.offer(false, bytes("three\n"));
        assertTrue(writer.flush());
        assertEquals(2, writer.dropped());
        disk.full.set(false);
        writer.offer(false, bytes("four\n"));
        assertEquals(2, reports.poll(30, TimeUnit.SECONDS));
        assertEquals("one\ntw\nfour\n", disk.content.toString(StandardCharsets.UTF_8));
    }

    private static byte[] line(String text) {
        return bytes(text + " ".repeat(LINE_BYTES - text.length() - 1) + "\n");
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
