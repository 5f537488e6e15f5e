package dev.rollcall.storage.etcd;

import dev.rollcall.storage.files.Sha256;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.LeaseRow;
import dev.rollcall.storage.row.StateMeta;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/**
 * A verified snapshot of etcd 3.4 to 3.7: a bbolt file followed by its SHA-256. The file {@code member/snap/db} of a data
 * directory has no hash. Keys and values stay in the file; leases, users and roles are in memory.
 */
public final class EtcdSnapshot {
    private static final int HASH_BYTES = 32;
    private static final int BLOCK_BYTES = 512;
    private static final int BUFFER_BYTES = 1 << 18;

    /** Receives the rows of the keys. */
    @FunctionalInterface
    public interface RowSink {
        void accept(KvRow row) throws IOException;
    }

    private final Path path;
    private final long sizeBytes;
    private final boolean hasHash;
    private final SmallBuckets small;
    private final KeyBucket keys;
    private final long contentHash;

    private EtcdSnapshot(BoltFile file, boolean checkHash, ReadProgress progress) throws IOException {
        path = file.path();
        sizeBytes = file.sizeBytes();
        hasHash = hasHash(file);
        if (hasHash && checkHash) {
            checkHash(file, progress);
        }
        small = new SmallBuckets(file);
        keys = new KeyBucket(
                file, small.leases.stream().map(LeaseRow::id).collect(Collectors.toSet()), small.compactScheduled);
        contentHash = checkEntries(file, keys, progress);
        if (keys.hasGap() && !(hasHash && checkHash)) {
            throw file.damaged("revision " + keys.compacted() + " is missing");
        }
    }

    /** Whether this is a regular file that begins like a snapshot of etcd. */
    public static boolean isOne(Path path) throws IOException {
        if (!Files.isRegularFile(path)) {
            return false;
        }
        try (InputStream in = Files.newInputStream(path)) {
            return BoltFile.hasMagic(in.readNBytes(BoltFile.MAGIC_END));
        }
    }

    /**
     * Reads and verifies a whole snapshot.
     *
     * @param checkHash whether the hash at its end is verified, if it has one
     * @throws IOException if it cannot be read or restored; the message says what to do
     */
    public static EtcdSnapshot read(Path path, boolean checkHash, ReadProgress progress) throws IOException {
        try (BoltFile file = BoltFile.open(path)) {
            return new EtcdSnapshot(file, checkHash, progress);
        }
    }

    private static boolean hasHash(BoltFile file) throws IOException {
        long size = file.fileBytes();
        long withHash = file.sizeBytes() + HASH_BYTES;
        if (size % BLOCK_BYTES == 0 || size % BLOCK_BYTES == HASH_BYTES) {
            return size % BLOCK_BYTES != 0;
        }
        throw size < withHash
                ? file.truncated(withHash)
                : file.damaged("it has " + size + " bytes, more than the " + withHash + " of the snapshot in it");
    }

    private static void checkHash(BoltFile file, ReadProgress progress) throws IOException {
        MessageDigest sha = Sha256.create();
        long end = file.fileBytes() - HASH_BYTES;
        for (long at = 0; at < end; at += BUFFER_BYTES) {
            progress.report("checking the hash", at, end);
            sha.update(file.read(at, (int) Math.min(BUFFER_BYTES, end - at)));
        }
        if (!Arrays.equals(sha.digest(), file.read(end, HASH_BYTES))) {
            throw file.damaged("it does not match the hash at its end");
        }
    }

    private static long checkEntries(BoltFile file, KeyBucket keys, ReadProgress progress) throws IOException {
        CRC32C crc = new CRC32C();
        long[] done = {0};
        for (String bucket : file.buckets()) {
            crc.update(bucket.getBytes(StandardCharsets.ISO_8859_1));
            file.forEach(bucket, (key, value) -> {
                crc.update(key);
                crc.update(value);
                if (bucket.equals(KeyBucket.NAME)) {
                    keys.check(file, key, value);
                }
                done[0] += key.length + value.length;
                progress.report("checking the keys", done[0], file.sizeBytes());
            });
        }
        return crc.getValue();
    }

    /** Reads the file again, and passes every revision of every key in the order of row ids. */
    public void forEachRow(RowSink sink, ReadProgress progress) throws IOException {
        try (BoltFile file = BoltFile.open(path)) {
            keys.convert(file, sink, progress);
        }
    }

    public StateMeta meta() {
        return new StateMeta(small.index, small.term, keys.revision(), keys.compacted(), small.compactFinished);
    }

    public List<LeaseRow> leases() {
        return List.copyOf(small.leases);
    }

    /** Users, roles and settings; empty if etcd never had any. */
    public List<AuthRow> auth() {
        return List.copyOf(small.auth);
    }

    public boolean authEnabled() {
        return small.authEnabled;
    }

    public boolean hasUser(String name) {
        return small.auth.stream()
                .anyMatch(row -> row.kind() == AuthRow.Kind.USER && row.name().equals(name));
    }

    public long users() {
        return small.count(AuthRow.Kind.USER);
    }

    public long roles() {
        return small.count(AuthRow.Kind.ROLE);
    }

    /** Number of members of etcd's cluster. */
    public int members() {
        return small.members;
    }

    /** Number of key revisions. */
    public long keyRevisions() {
        return keys.entries();
    }

    /** Major and minor version of etcd, such as {@code 3.5}; empty if the file has none. */
    public String version() {
        return small.version;
    }

    /** Whether a SHA-256 is at the end of the file. */
    public boolean hasHash() {
        return hasHash;
    }

    /** CRC-32C of all buckets, which {@code etcdutl snapshot status} prints too. */
    public long contentHash() {
        return contentHash;
    }

    /** Size of the bbolt database. */
    public long sizeBytes() {
        return sizeBytes;
    }

    /** What a restore changes or leaves out. The texts can contain any characters of the file. */
    public List<String> warnings() {
        List<String> warnings = new ArrayList<>(small.warnings);
        keys.addWarnings(warnings);
        if (!hasHash) {
            warnings.add(
                    "the file has no hash, so a changed value is not detected. A copy from a data directory can lack"
                            + " the last writes, which are in etcd's log only");
        }
        return warnings;
    }
}
