package dev.rollcall.agent.testing.bench.load;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.Compare;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import java.nio.charset.StandardCharsets;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Requests that differ only in their keys. A request is encoded once; later ones overwrite the keys in it. A key is the letter
 * {@code b} and a number with leading zeros.
 */
public final class KeyedRequests implements RequestGenerator {
    private static final long NEVER_REACHED = 1L << 40;

    private final EtcdMethod method;
    private final byte[] message;
    private final int[] keyOffsets;
    private final int keySizeBytes;
    private final long keySpace;
    private final int minResponseBytes;
    private final @Nullable SplittableRandom random;

    /** Whether a key begins with the lowest digit of its number. */
    private boolean reversed;

    private KeyedRequests(
            EtcdMethod method,
            Function<ByteString, Message> messageWithKey,
            LoadOptions options,
            @Nullable SplittableRandom random) {
        this.method = method;
        this.keySizeBytes = options.keySizeBytes();
        this.keySpace = options.keySpace();
        this.minResponseBytes = method == EtcdMethod.RANGE ? options.valueSizeBytes() : 0;
        this.random = random;
        message = messageWithKey.apply(filledKey("a")).toByteArray();
        byte[] other = messageWithKey.apply(filledKey("b")).toByteArray();
        // A key begins where the encodings with two keys that share no byte begin to differ.
        keyOffsets = IntStream.range(0, message.length)
                .filter(at -> message[at] != other[at] && (at == 0 || message[at - 1] == other[at - 1]))
                .toArray();
    }

    private ByteString filledKey(String letter) {
        return ByteString.copyFromUtf8(letter.repeat(keySizeBytes));
    }

    /** Puts of random keys. */
    public static UnaryLoad puts() {
        return new UnaryLoad((options, client) ->
                new KeyedRequests(EtcdMethod.PUT, key -> put(options, key), options, random(options, client)));
    }

    /** Puts of all keys in order, if the total is the size of the key space. */
    public static UnaryLoad allKeys() {
        return new UnaryLoad(
                (options, client) -> new KeyedRequests(EtcdMethod.PUT, key -> put(options, key), options, null));
    }

    /** As {@link #allKeys}, but consecutive keys are far apart, and differ in their first bytes. That is the hard case for an index. */
    public static UnaryLoad allKeysScattered() {
        return new UnaryLoad((options, client) -> {
            KeyedRequests requests = new KeyedRequests(EtcdMethod.PUT, key -> put(options, key), options, null);
            requests.reversed = true;
            return requests;
        });
    }

    /** Ranges of one random key each. A response without a value is an error. */
    public static UnaryLoad ranges(boolean serializable) {
        return new UnaryLoad((options, client) -> {
            RangeRequest.Builder range = RangeRequest.newBuilder().setSerializable(serializable);
            return new KeyedRequests(
                    EtcdMethod.RANGE, key -> range.setKey(key).build(), options, random(options, client));
        });
    }

    /** Transactions with a comparison that is always true, and {@code puts} puts. */
    public static UnaryLoad txns(int puts) {
        return new UnaryLoad((options, client) ->
                new KeyedRequests(EtcdMethod.TXN, key -> txn(options, key, puts), options, random(options, client)));
    }

    /** Ranges, and puts for the rest of the percentage, in random order. */
    public static UnaryLoad mixed(int readPercent, boolean serializable) {
        return new UnaryLoad((options, client) -> new RequestGenerator() {
            private final RequestGenerator reads = ranges(serializable).requestsOf(options, client);
            private final RequestGenerator writes = puts().requestsOf(options, client);
            private final SplittableRandom random = new SplittableRandom(~options.seed() + client);
            private RequestGenerator last = reads;

            @Override
            public EtcdMethod method() {
                return last.method();
            }

            @Override
            public byte[] next(long number, long startNanos) {
                last = random.nextInt(100) < readPercent ? reads : writes;
                return last.next(number, startNanos);
            }

            @Override
            public @Nullable String check(int length) {
                return last.check(length);
            }
        });
    }

    private static TxnRequest txn(LoadOptions options, ByteString key, int puts) {
        if (puts > options.keySpace()) {
            throw new CommandException(
                    "transactions of " + puts + " puts need as many keys, not " + options.keySpace());
        }
        TxnRequest.Builder txn = TxnRequest.newBuilder()
                .addCompare(Compare.newBuilder()
                        .setKey(key)
                        .setTarget(Compare.CompareTarget.VERSION)
                        .setResult(Compare.CompareResult.LESS)
                        .setVersion(NEVER_REACHED));
        for (int i = 0; i < puts; i++) {
            txn.addSuccess(RequestOp.newBuilder().setRequestPut(put(options, key)));
        }
        return txn.build();
    }

    private static PutRequest put(LoadOptions options, ByteString key) {
        ByteString value = value(options.valueSizeBytes());
        return PutRequest.newBuilder().setKey(key).setValue(value).build();
    }

    private static SplittableRandom random(LoadOptions options, int client) {
        return new SplittableRandom(options.seed() * 1_000_003 + client);
    }

    /** A value of letters and digits, the same for each call. */
    static ByteString value(int sizeBytes) {
        SplittableRandom random = new SplittableRandom(1);
        byte[] letters = "abcdefghijklmnopqrstuvwxyz0123456789".getBytes(StandardCharsets.US_ASCII);
        byte[] value = new byte[sizeBytes];
        for (int i = 0; i < value.length; i++) {
            value[i] = letters[random.nextInt(letters.length)];
        }
        return UnsafeByteOperations.unsafeWrap(value);
    }

    /** Number of different keys of a size. */
    static long maxKeys(int keySizeBytes) {
        long max = 1;
        for (int digit = 1; digit < keySizeBytes && max < Long.MAX_VALUE / 10; digit++) {
            max *= 10;
        }
        return max;
    }

    @Override
    public EtcdMethod method() {
        return method;
    }

    @Override
    public byte[] next(long number, long startNanos) {
        long key = random == null ? number % keySpace : random.nextLong(keySpace);
        for (int offset : keyOffsets) {
            writeKey(key, message, offset, keySizeBytes, reversed);
            // etcd rejects a transaction that puts a key twice.
            key = key + 1 == keySpace ? 0 : key + 1;
        }
        return message;
    }

    static void writeKey(long number, byte[] to, int offset, int sizeBytes) {
        writeKey(number, to, offset, sizeBytes, false);
    }

    private static void writeKey(long number, byte[] to, int offset, int sizeBytes, boolean reversed) {
        to[offset] = 'b';
        long rest = number;
        for (int digit = 1; digit < sizeBytes; digit++) {
            to[offset + (reversed ? digit : sizeBytes - digit)] = (byte) ('0' + rest % 10);
            rest /= 10;
        }
    }

    @Override
    public @Nullable String check(int length) {
        return length < minResponseBytes ? "the key does not exist" : null;
    }
}
