package dev.rollcall.storage.etcd;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.row.KvRow;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Converts etcd's bucket {@code key} to rows, in two passes: {@link #check} receives every entry, then {@link #convert} reads them
 * again. The key of an entry is the revision (8 bytes), '_', the position within the revision (8), and 't' for a tombstone. Its
 * value is a {@code KeyValue}. Source: etcd v3.7, {@code server/storage/mvcc}.
 */
final class KeyBucket {
    static final String NAME = "key";

    private static final int REVISION_BYTES = 17;
    /** Leaves half of the row ids for later writes. */
    private static final long REVISION_MAX = Long.MAX_VALUE >> (KvRow.SUB_BITS + 1);

    private static final int DEFAULT_REQUEST_BYTES = 3 << 19;

    /** What a member's index needs for a revision, and for a key without its bytes. The index may use a third of the heap. */
    private static final int INDEX_BYTES = 80;
    /** Heap of a member with a memory limit of about 200 MiB. */
    private static final long SMALL_HEAP_MIB = 64;

    private final Set<Long> leases;
    /** Keys whose last revision so far names a lease that does not exist, with the id of that row. */
    private final Map<ByteString, Long> withoutLease = new HashMap<>();

    private final Position checked = new Position();
    private final long etcdCompacted;
    private long compacted;
    private long entries;
    private long indexBytes;
    private int largestBytes;

    /** The last row. Rows of a revision are numbered again, because etcd's positions can exceed those of a row id. */
    private static final class Position {
        long main = 1;
        int sub;
    }

    KeyBucket(BoltFile file, Set<Long> leases, long compacted) throws IOException {
        this.leases = leases;
        this.etcdCompacted = checkLimit(file, compacted);
        this.compacted = compacted;
    }

    /** Returns the main revision of an entry's key, or of a value of the bucket {@code meta}. */
    static long revision(BoltFile file, byte[] bytes) throws IOException {
        boolean valid =
                bytes.length == REVISION_BYTES || (bytes.length == REVISION_BYTES + 1 && bytes[REVISION_BYTES] == 't');
        if (!valid || bytes[Long.BYTES] != '_' || bytes[0] < 0) {
            throw file.damaged("it has an invalid revision");
        }
        return ByteBuffer.wrap(bytes).getLong();
    }

    private static long checkLimit(BoltFile file, long revision) throws IOException {
        if (revision >= REVISION_MAX) {
            throw new IOException(file.path() + " has revision " + revision + ", above the limit of " + REVISION_MAX
                    + ": copy the keys with 'etcdctl make-mirror'");
        }
        return revision;
    }

    /** Checks the next entry. */
    void check(BoltFile file, byte[] key, byte[] value) throws IOException {
        long expected = Math.max(checked.main, compacted) + 1;
        KeyValue kv = decode(file, key, value, checked);
        if (checked.main > expected) {
            // A watch cannot start before a revision without events.
            compacted = checked.main - 1;
        }
        if (kv.getLease() != 0 && !leases.contains(kv.getLease())) {
            withoutLease.put(ByteString.copyFrom(kv.getKey().toByteArray()), KvRow.rowId(checked.main, checked.sub));
        } else if (!withoutLease.isEmpty()) {
            withoutLease.remove(kv.getKey());
        }
        entries++;
        boolean firstOfKey = kv.getVersion() == 1 || checked.main <= etcdCompacted;
        indexBytes += INDEX_BYTES + (firstOfKey ? INDEX_BYTES + kv.getKey().size() : 0);
        largestBytes = Math.max(largestBytes, kv.getKey().size() + kv.getValue().size());
    }

    /** Decodes an entry and moves the position to it. The version of a tombstone is 0. */
    private static KeyValue decode(BoltFile file, byte[] key, byte[] value, Position position) throws IOException {
        long main = checkLimit(file, revision(file, key));
        position.sub = main == position.main ? position.sub + 1 : 0;
        position.main = main;
        if (position.sub >> KvRow.SUB_BITS != 0) {
            throw new IOException(
                    file.path() + " has more than " + (1 << KvRow.SUB_BITS) + " changes in revision " + main
                            + ": write a key in etcd, compact at its revision with --physical, and save another snapshot");
        }
        KeyValue kv;
        try {
            CodedInputStream in = ByteString.copyFrom(value).newCodedInput();
            in.enableAliasing(true);
            kv = KeyValue.parseFrom(in);
        } catch (InvalidProtocolBufferException e) {
            throw file.damaged("revision " + main + " cannot be decoded");
        }
        // etcdutl raises the revision with an entry without a value.
        if (main > 1 && (key.length > REVISION_BYTES || value.length == 0) && kv.getVersion() == 0) {
            return KeyValue.newBuilder().setKey(kv.getKey()).build();
        }
        if (main <= 1
                || key.length > REVISION_BYTES
                || kv.getKey().isEmpty()
                || kv.getModRevision() != main
                || kv.getVersion() < 1
                || kv.getCreateRevision() < 1
                || kv.getCreateRevision() > main) {
            throw file.damaged("revision " + main + " has an invalid key");
        }
        return kv;
    }

    /** Passes all rows in order. A state file has a row at its compact revision, which etcd may have deleted. */
    void convert(BoltFile file, EtcdSnapshot.RowSink sink, ReadProgress progress) throws IOException {
        Set<Long> detached = new HashSet<>(withoutLease.values());
        Position position = new Position();
        long[] done = {0};
        file.forEach(NAME, (key, value) -> {
            long before = position.main;
            KeyValue kv = decode(file, key, value, position);
            if (before < compacted && compacted < position.main) {
                sink.accept(KvRow.placeholder(compacted));
            }
            sink.accept(new KvRow(
                    position.main,
                    position.sub,
                    kv.getKey().toByteArray(),
                    kv.getCreateRevision(),
                    kv.getVersion(),
                    detached.contains(KvRow.rowId(position.main, position.sub)) ? 0 : kv.getLease(),
                    kv.getVersion() == 0,
                    kv.getValue().toByteArray()));
            progress.report("writing the keys", ++done[0], entries);
        });
        if (position.main < compacted) {
            sink.accept(KvRow.placeholder(compacted));
        }
    }

    /** Revision of the store. A compaction can have deleted its entries. */
    long revision() {
        return Math.max(checked.main, compacted);
    }

    /** Compact revision of the restored store. */
    long compacted() {
        return compacted;
    }

    /** Whether revisions above etcd's compact revision are missing. */
    boolean hasGap() {
        return compacted != etcdCompacted;
    }

    long entries() {
        return entries;
    }

    /** Adds what the operator must know about the keys. */
    void addWarnings(List<String> warnings) {
        if (hasGap()) {
            warnings.add(
                    "revision " + compacted + " is missing although etcd has not compacted it: the restored store is"
                            + " compacted there. Compare the keys with those of another etcd member");
        }
        if (!withoutLease.isEmpty()) {
            ByteString first = withoutLease.keySet().stream()
                    .min(ByteString.unsignedLexicographicalComparator())
                    .orElseThrow();
            warnings.add("keys whose lease does not exist: " + withoutLease.size() + ", such as '"
                    + first.substring(0, Math.min(first.size(), 200)).toStringUtf8()
                    + "'. They get no lease, and as in etcd they do not expire");
        }
        long heapMib = (3 * indexBytes) >> 20;
        if (heapMib > SMALL_HEAP_MIB) {
            warnings.add("each member needs a heap of about " + heapMib
                    + " MiB for these revisions. The launcher gives it half of"
                    + " the memory, up to 2 GiB; ROLLCALL_JAVA_OPTS=-Xmx sets more");
        }
        if (largestBytes > DEFAULT_REQUEST_BYTES) {
            warnings.add("the largest key has " + largestBytes + " bytes with its value: start the members with etcd's"
                    + " --max-request-bytes");
        }
    }
}
