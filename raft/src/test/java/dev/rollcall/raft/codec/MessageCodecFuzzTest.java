package dev.rollcall.raft.codec;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.rollcall.raft.core.Message;
import dev.rollcall.raft.core.RaftInvariantException;
import dev.rollcall.raft.testcluster.TestCluster;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Feeds corrupted and random bytes to the codec. Each input must either fail with a {@link CodecException}, or decode
 * to a message that encodes to the same bytes. Memory use must be proportional to the input size.
 *
 * <p>The test name contains the seed of the run; {@code -Dtest.seed=7} repeats one.
 */
class MessageCodecFuzzTest {
    private static final long PINNED_SEED = 42;
    /** Member IDs need the most memory per byte: 8 bytes on the wire, a set node in each of two copies in memory. */
    private static final int MEMORY_FACTOR = 32;

    private static final long MEMORY_BASE = 16 << 10;

    static List<Long> seeds() {
        return List.of(PINNED_SEED, Long.getLong("test.seed", 1));
    }

    private static boolean isMessage(byte[] bytes) {
        Message message;
        try {
            message = MessageCodec.decode(bytes);
        } catch (CodecException expected) {
            return false;
        }
        assertArrayEquals(bytes, MessageCodec.encode(message), message::toString);
        return true;
    }

    @Test
    void rejectsTruncatedMessages() {
        for (Message message : MessageSamples.all()) {
            byte[] bytes = MessageCodec.encode(message);
            for (int length = 0; length < bytes.length; length++) {
                byte[] cut = Arrays.copyOf(bytes, length);
                assertThrows(CodecException.class, () -> MessageCodec.decode(cut), () -> message + " at " + cut.length);
            }
            byte[] longer = Arrays.copyOf(bytes, bytes.length + 1);
            assertThrows(CodecException.class, () -> MessageCodec.decode(longer));
        }
    }

    @Test
    void toleratesEverySingleByteChange() {
        for (Message message : MessageSamples.all()) {
            byte[] bytes = MessageCodec.encode(message);
            for (int at = 0; at < bytes.length; at++) {
                byte original = bytes[at];
                for (int value = 0; value < 256; value++) {
                    bytes[at] = (byte) value;
                    isMessage(bytes);
                }
                bytes[at] = original;
            }
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void toleratesCorruptedMessages(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int messages = 0;
        for (int i = 0; i < 50_000; i++) {
            messages += isMessage(corrupted(random)) ? 1 : 0;
        }
        assertTrue(messages > 250 && messages < 49_750, messages + " of 50000 inputs were decoded");
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void toleratesRandomBytes(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 25_000; i++) {
            byte[] bytes = new byte[random.nextInt(200)];
            random.nextBytes(bytes);
            if (bytes.length > 1 && random.nextBoolean()) {
                bytes[0] = MessageCodec.VERSION;
                bytes[1] = (byte) random.nextInt(16);
            }
            isMessage(bytes);
        }
    }

    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void limitsMemoryToInputSize(long seed) {
        ThreadMXBean memory = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long self = Thread.currentThread().getId();
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 12_500; i++) {
            byte[] bytes = corrupted(random);
            // Write a large length or count at a random position.
            if (bytes.length >= Integer.BYTES) {
                int claim = random.nextInt(1 << 20, Integer.MAX_VALUE);
                ByteBuffer.wrap(bytes).putInt(random.nextInt(bytes.length - Integer.BYTES + 1), claim);
            }
            long before = memory.getThreadAllocatedBytes(self);
            try {
                MessageCodec.decode(bytes);
            } catch (CodecException expected) {
                // memory is checked for rejected input too
            }
            long allocated = memory.getThreadAllocatedBytes(self) - before;
            long allowed = MEMORY_BASE + (long) MEMORY_FACTOR * bytes.length;
            assertTrue(allocated <= allowed, () -> allocated + " bytes allocated for " + Arrays.toString(bytes));
        }
    }

    /**
     * A decodable message with invalid contents is processed, ignored, or stops the member with an invariant violation.
     * It must not cause any other exception.
     */
    @ParameterizedTest(name = "seed {0}")
    @MethodSource("seeds")
    void invalidMessagesCauseOnlyInvariantViolations(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        TestCluster cluster = TestCluster.ledByFirst(3);
        int processed = 0;
        int stopped = 0;
        for (int i = 0; i < 5_000; i++) {
            if (i % 10 == 0) {
                cluster = TestCluster.ledByFirst(3); // restore low terms; otherwise most messages would be outdated
                cluster.member(1).propose("a", "b");
                cluster.settle();
            }
            byte[] bytes = corrupted(random);
            // Address most messages to a member, in its term; otherwise they would be ignored.
            if (bytes.length >= 26) {
                ByteBuffer.wrap(bytes).putLong(2, random.nextInt(4)).putLong(10, 1 + random.nextInt(3));
                ByteBuffer.wrap(bytes).putLong(18, random.nextInt(4));
            }
            Message message;
            try {
                message = MessageCodec.decode(bytes);
            } catch (CodecException expected) {
                continue;
            }
            try {
                cluster.inject(message);
                cluster.settle();
                processed++;
            } catch (RaftInvariantException expected) {
                stopped++;
                cluster = TestCluster.ledByFirst(3);
            }
        }
        assertTrue(processed > 250 && stopped > 25, processed + " processed, " + stopped + " stopped a member");
    }

    private static byte[] corrupted(SplittableRandom random) {
        List<Message> samples = MessageSamples.all();
        byte[] bytes = MessageCodec.encode(samples.get(random.nextInt(samples.size())));
        int changes = 1 + random.nextInt(4);
        for (int i = 0; i < changes; i++) {
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
        }
        return random.nextInt(4) == 0 ? Arrays.copyOf(bytes, random.nextInt(bytes.length * 2)) : bytes;
    }
}
