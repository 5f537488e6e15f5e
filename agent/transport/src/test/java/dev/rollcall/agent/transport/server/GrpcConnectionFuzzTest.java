package dev.rollcall.agent.transport.server;

import static io.netty.handler.codec.http2.Http2CodecUtil.DEFAULT_MAX_FRAME_SIZE;
import static io.netty.handler.codec.http2.Http2Flags.END_HEADERS;
import static io.netty.handler.codec.http2.Http2Flags.END_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.CONTINUATION;
import static io.netty.handler.codec.http2.Http2FrameTypes.DATA;
import static io.netty.handler.codec.http2.Http2FrameTypes.HEADERS;
import static io.netty.handler.codec.http2.Http2FrameTypes.PING;
import static io.netty.handler.codec.http2.Http2FrameTypes.PRIORITY;
import static io.netty.handler.codec.http2.Http2FrameTypes.RST_STREAM;
import static io.netty.handler.codec.http2.Http2FrameTypes.WINDOW_UPDATE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.rollcall.agent.transport.channel.FrameChannel;
import dev.rollcall.client.fixture.GrpcMessages;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.codec.http2.DefaultHttp2HeadersDecoder;
import io.netty.handler.codec.http2.Http2CodecUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/**
 * Sends damaged frames: no connection may cause an unexpected error, hold memory after it is closed, or disturb another one. A failure
 * names its seed.
 */
class GrpcConnectionFuzzTest {
    private static final int ROUNDS = 1_000;
    private static final int MAX_CALLS = 6;

    private final TestServer server = new TestServer();
    private final Logger logger = (Logger) LoggerFactory.getLogger(GrpcConnection.class);
    private final ListAppender<ILoggingEvent> log = new ListAppender<>();
    private int port;

    @BeforeEach
    void serve() {
        log.start();
        logger.addAppender(log);
        port = server.listen();
    }

    @AfterEach
    void close() {
        logger.detachAppender(log);
        server.close();
    }

    @Test
    void damagedFramesAffectTheirConnectionOnly() throws Exception {
        long first = Long.getLong("fuzz.seed", 7_000);
        try (RawConnection other = new RawConnection(port, 1 << 20)) {
            for (int i = 0; i < ROUNDS; i++) {
                sendDamaged(new SplittableRandom(first + i));
                if (i % 100 == 0) {
                    int id = 2 * i / 100 + 1;
                    other.send(HEADERS, END_HEADERS, id, other.call(TestService.PUT));
                    other.sendMessage(id, TestService.put("other", 10));
                    assertEquals(id, other.next(DATA).stream(), "from seed " + first + ", round " + i);
                }
                List<ILoggingEvent> errors = List.copyOf(log.list).stream()
                        .filter(event -> event.getLevel().isGreaterOrEqual(Level.WARN))
                        .toList();
                assertTrue(errors.isEmpty(), "seed " + (first + i) + ": " + errors);
            }
        }
        server.until(
                "all memory is released",
                () -> server.memory().openCalls() == 0 && server.memory().heldBytes() == 0);
        server.until("all streams are closed", () -> server.service.openStreams.get() == 0);
    }

    private void sendDamaged(SplittableRandom random) throws Exception {
        byte[] bytes = bytes(random);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
            socket.setTcpNoDelay(true);
            int at = 0;
            while (at < bytes.length) {
                int to = random.nextInt(3) == 0
                        ? bytes.length
                        : Math.min(bytes.length, at + 1 + random.nextInt(1 + bytes.length / 4));
                socket.getOutputStream().write(bytes, at, to - at);
                at = to;
            }
            if (random.nextBoolean()) {
                socket.shutdownOutput();
                byte[] read = new byte[4096];
                while (socket.getInputStream().read(read) >= 0) {
                    // The server closes the connection when the client has.
                }
            }
        } catch (IOException e) {
            // The server may close the connection earlier.
        }
    }

    /** Valid calls with up to three damages. */
    private static byte[] bytes(SplittableRandom random) throws Exception {
        Frames frames = new Frames(random);
        int calls = 1 + random.nextInt(MAX_CALLS);
        for (int i = 0; i < calls; i++) {
            frames.call(2 * i + 1);
        }
        byte[] all = RawConnection.written(frames.channel);
        for (int damages = random.nextInt(4); damages > 0; damages--) {
            all = damaged(all, random);
        }
        return all;
    }

    private static byte[] damaged(byte[] bytes, SplittableRandom random) {
        int preface = Http2CodecUtil.connectionPrefaceBuf().readableBytes();
        int at = random.nextInt(8) == 0 ? 0 : preface + random.nextInt(bytes.length - preface);
        switch (random.nextInt(4)) {
            case 0 -> bytes[at] ^= (byte) (1 << random.nextInt(8));
            case 1 -> bytes[at] = (byte) random.nextInt();
            case 2 -> {
                return at <= preface ? bytes : Arrays.copyOf(bytes, at);
            }
            default -> {
                int to = Math.min(bytes.length, at + random.nextInt(40));
                byte[] twice = Arrays.copyOf(bytes, bytes.length + to - at);
                System.arraycopy(bytes, at, twice, to, bytes.length - at);
                return twice;
            }
        }
        return bytes;
    }

    /** Writes valid frames in a random order that is valid, too. */
    private static final class Frames {
        private final EmbeddedChannel channel = new EmbeddedChannel();
        private final SplittableRandom random;
        private final FrameChannel frames;

        Frames(SplittableRandom random) {
            this.random = random;
            frames = new FrameChannel(
                    channel, random.nextInt(70_000), new DefaultHttp2HeadersDecoder(), new FrameChannel.Listener());
        }

        void call(int id) throws Exception {
            boolean watches = random.nextInt(3) == 0;
            byte[] block = ByteBufUtil.getBytes(
                    frames.encode(RawConnection.callHeaders(watches ? TestService.WATCH : TestService.PUT)));
            int cut = random.nextInt(block.length);
            if (random.nextBoolean()) {
                add(HEADERS, END_HEADERS, id, block);
            } else {
                add(HEADERS, 0, id, Arrays.copyOf(block, cut));
                add(CONTINUATION, END_HEADERS, id, Arrays.copyOfRange(block, cut, block.length));
            }
            byte[] message =
                    GrpcMessages.framed(watches ? TestService.key("k") : TestService.put("k", random.nextInt(30_000)));
            for (int at = 0; at < message.length; ) {
                noise(id);
                int to = Math.min(message.length, at + 1 + random.nextInt(DEFAULT_MAX_FRAME_SIZE));
                boolean last = to == message.length && !watches;
                add(DATA, last ? END_STREAM : 0, id, Arrays.copyOfRange(message, at, to));
                at = to;
            }
        }

        private void noise(int id) {
            switch (random.nextInt(12)) {
                case 0 -> add(PING, 0, 0, new byte[8]);
                case 1 -> addNumber(WINDOW_UPDATE, 0, 1 + random.nextInt(1 << 20));
                case 2 -> addNumber(WINDOW_UPDATE, id, 1 + random.nextInt(1 << 20));
                case 3 -> addNumber(RST_STREAM, id, 8);
                case 4 -> add(PRIORITY, 0, id, new byte[5]);
                case 5 -> add(20 + random.nextInt(200), random.nextInt(256), id, new byte[random.nextInt(20)]);
                case 6 -> add(random.nextInt(10), random.nextInt(256), random.nextInt(9), new byte[random.nextInt(20)]);
                default -> {
                    // Usually there is nothing between the frames of a call.
                }
            }
        }

        void add(int type, int flags, int stream, byte... payload) {
            frames.write(payload.length, type, flags, stream).writeBytes(payload);
        }

        private void addNumber(int type, int stream, int number) {
            frames.write(Integer.BYTES, type, 0, stream).writeInt(number);
        }
    }
}
