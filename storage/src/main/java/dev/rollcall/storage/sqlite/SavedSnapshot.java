package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.AuthTable;
import dev.rollcall.storage.etcd.EtcdSnapshot;
import dev.rollcall.storage.etcd.ReadProgress;
import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.files.Sha256;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AuthRow;
import dev.rollcall.storage.row.KvRow;
import dev.rollcall.storage.row.StateMeta;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot file written by {@code etcdctl snapshot save} or {@code rollcall snapshot save}: a state file followed by
 * its SHA-256, or an {@link EtcdSnapshot}. The hash may be missing.
 */
public final class SavedSnapshot {
    /** Size of the hash at the end of the file. */
    public static final int HASH_BYTES = 32;

    /** Limit of a revision after a restore. It leaves half of the row ids for later writes. */
    public static final long MAX_REVISION = Long.MAX_VALUE >> (KvRow.SUB_BITS + 1);

    private static final int BUFFER_BYTES = 1 << 20;

    private final Path path;
    private final long stateBytes;
    private final @Nullable EtcdSnapshot etcd;
    private final ReadProgress progress;

    private SavedSnapshot(Path path, boolean checkHash, ReadProgress progress) throws IOException {
        this.path = path;
        this.progress = progress;
        etcd = EtcdSnapshot.isOne(path) ? EtcdSnapshot.read(path, checkHash, progress) : null;
        stateBytes = etcd != null ? etcd.sizeBytes() : SnapshotHeader.stateBytes(path);
        if (etcd == null && checkHash && Files.size(path) > stateBytes) {
            checkHash();
        }
    }

    /**
     * Content of a snapshot.
     *
     * @param hash CRC-32C of the state file
     * @param state position of the state in the log and in the revision history
     * @param keys number of key revisions
     * @param sizeBytes size of the state file
     */
    public record Summary(long hash, StateMeta state, long keys, long sizeBytes) {}

    /**
     * Settings of a restore.
     *
     * @param owner the member and its cluster
     * @param members members of the new cluster; they replace those in the snapshot
     * @param revisionBump is added to the revision, and all earlier revisions are compacted; 0 for neither
     * @param auth changes of the auth store
     */
    public record Restore(MemberIdentity owner, List<MemberRow> members, long revisionBump, List<AuthRow> auth) {}

    /**
     * What a restore has found in the snapshot and in the data directory.
     *
     * @param revision of the snapshot
     * @param members size of the cluster that has saved the snapshot, or of the replaced one if that is larger
     * @param replacedRevision highest revision of the stores in the directory; 0 if there is none
     * @param auth the auth store in the snapshot
     * @param replacedAuth that of the store with {@code replacedRevision}; empty if there is none
     */
    public record Found(
            long revision, int members, long replacedRevision, List<AuthRow> auth, List<AuthRow> replacedAuth) {}

    /** Chooses the settings of a restore, or refuses it. */
    @FunctionalInterface
    public interface Planner {
        Restore plan(Found found) throws IOException;
    }

    /**
     * Result of a restore.
     *
     * @param replaced directory with the store that was moved aside; null if there was none
     */
    public record Restored(
            Restore settings, StateMeta state, @Nullable Path replaced) {}

    /**
     * Opens a snapshot and verifies its hash.
     *
     * @throws IOException if it cannot be read, is another kind of file, or the hash does not match
     */
    public static SavedSnapshot open(Path path) throws IOException {
        return open(path, true, ReadProgress.NONE);
    }

    /**
     * Like {@link #open(Path)}.
     *
     * @param checkHash false ignores the hash. The checksums of the rows are still verified
     * @param progress of this call and of later ones
     */
    public static SavedSnapshot open(Path path, boolean checkHash, ReadProgress progress) throws IOException {
        return new SavedSnapshot(path, checkHash, progress);
    }

    /** The content of a snapshot of etcd; null for one of Rollcall. */
    public @Nullable EtcdSnapshot etcd() {
        return etcd;
    }

    private void checkHash() throws IOException {
        try (InputStream in = Files.newInputStream(path)) {
            MessageDigest sha = Sha256.create();
            copyState("checking the hash", in, new DigestOutputStream(OutputStream.nullOutputStream(), sha));
            if (!Arrays.equals(sha.digest(), in.readNBytes(HASH_BYTES))) {
                throw damaged(path, "it does not match the hash at its end");
            }
        }
    }

    /**
     * Reads the whole snapshot and verifies all checksums.
     *
     * @throws IOException if it cannot be read or is damaged
     */
    public Summary summary() throws IOException {
        if (etcd != null) {
            return new Summary(etcd.contentHash(), etcd.meta(), etcd.keyRevisions(), stateBytes);
        }
        Path scratch = createScratchDirectory();
        try {
            SqliteLibrary.load(scratch);
            Path copy = scratch.resolve("state-1.db");
            copyTo(copy);
            long hash = checksum(copy);
            try (StateFile file = StateFile.open(copy)) {
                StateImage image = file.image();
                return new Summary(hash, image.meta(), verifyRows(image, file.expectedRows()), stateBytes);
            }
        } catch (DamagedFileException e) {
            throw damaged(path, e.problem());
        } finally {
            PrivateFiles.deleteTree(scratch);
        }
    }

    /** A container with a read-only root cannot write its temporary directory, but the volume that has the snapshot. */
    private Path createScratchDirectory() throws IOException {
        Path temporary = Path.of(System.getProperty("java.io.tmpdir"));
        if (!Files.isDirectory(temporary) || Files.isWritable(temporary)) {
            return PrivateFiles.createTemporaryDirectory("rollcall-snapshot");
        }
        Path beside = path.toAbsolutePath().resolveSibling(".");
        if (!Files.isWritable(beside)) {
            throw new IOException(
                    "verifying " + path + " needs a copy of it: make its directory or " + temporary + " writable");
        }
        return Files.createTempDirectory(beside, ".rollcall-snapshot");
    }

    /** Returns the number of rows. */
    private long verifyRows(StateImage image, long expected) throws IOException {
        long[] rows = {0};
        try {
            image.forEachRow(row -> {
                rows[0]++;
                try {
                    progress.report("verifying the rows", rows[0], Math.max(rows[0], expected));
                } catch (IOException e) {
                    throw new UncheckedIOException(e.getMessage(), e);
                }
            });
        } catch (UncheckedIOException e) {
            throw new IOException(e.getMessage(), e);
        }
        return rows[0];
    }

    private static IOException damaged(Path path, String problem) {
        return new IOException(path + " is damaged: " + problem + "; use another copy or an earlier snapshot");
    }

    /**
     * Creates the store of a member of a new cluster that starts with this state. Changes no existing file before the snapshot
     * is verified.
     *
     * @param replace whether the directory may contain a store, which is moved aside
     * @throws IOException if the snapshot cannot be read or is damaged, or the directory cannot be written
     * @throws DataDirectoryException if the directory is in use
     */
    public Restored restore(Path directory, boolean replace, Planner planner) throws IOException {
        try (RestoreTarget target = new RestoreTarget(directory, replace)) {
            Restored built = build(target, planner);
            return new Restored(built.settings(), built.state(), target.install());
        } catch (DamagedFileException e) {
            throw damaged(path, e.problem());
        } catch (FileSystemException e) {
            throw new IOException("cannot restore into " + directory + ": " + DataDirectory.reason(e), e);
        }
    }

    private Restored build(RestoreTarget target, Planner planner) throws IOException {
        Path staging = target.staging();
        try (DataDirectory fresh = DataDirectory.open(staging)) {
            Path state = staging.resolve(fresh.stateFileName());
            PrivateFiles.createFile(state);
            if (etcd == null) {
                copyTo(state);
            } else {
                EtcdImport.write(etcd, state, progress);
            }
            try (FileChannel channel = FileChannel.open(state, StandardOpenOption.WRITE)) {
                channel.force(true);
            }
            try (StateFile file = StateFile.open(state)) {
                StateImage image = file.image();
                verifyRows(image, file.expectedRows());
                Restore settings = planner.plan(found(image, target.servedStores()));
                StateMeta restored = adapt(file, image.meta(), settings);
                fresh.log().initializeRestored(settings.owner(), settings.members(), restored);
                return new Restored(settings, restored, null);
            }
        }
    }

    private Found found(StateImage image, List<StateImage> replaced) {
        Optional<StateImage> latest = replaced.stream()
                .max(Comparator.comparingLong((StateImage store) -> store.meta().revision())
                        .thenComparingLong(store -> store.meta().applied()));
        int members = etcd != null ? etcd.members() : members(image);
        return new Found(
                image.meta().revision(),
                Math.max(members, latest.map(SavedSnapshot::members).orElse(0)),
                latest.map(store -> store.meta().revision()).orElse(0L),
                image.auth(),
                latest.map(StateImage::auth).orElse(List.of()));
    }

    private static int members(StateImage image) {
        return (int) image.members().stream()
                .filter(row -> row.role() != MemberRole.REMOVED)
                .count();
    }

    /** Makes the copy of the state that of the new cluster. */
    private StateMeta adapt(StateFile file, StateMeta meta, Restore settings) throws IOException {
        long bump = settings.revisionBump();
        if (bump > MAX_REVISION - meta.revision()) {
            throw new IOException(path + " has revision " + meta.revision() + ": use a --bump-revision of at most "
                    + (MAX_REVISION - meta.revision()));
        }
        try {
            StateMeta restored = bump > 0 ? file.skipTo(meta.revision() + bump, meta) : meta;
            file.writeAuth(settings.auth());
            file.assignTo(settings.owner().clusterId(), settings.members());
            return restored;
        } catch (SQLException e) {
            throw new IOException("writing " + file.path() + ": " + e.getMessage(), e);
        }
    }

    /**
     * The users, roles and settings in a snapshot of Rollcall. Reads the file in place, in a process that has opened a data directory.
     *
     * @throws IOException if the file cannot be read or is damaged
     */
    public AuthState auth() throws IOException {
        try (SqliteFile file = SqliteFile.openUnchanging(path)) {
            AuthTable table = new AuthTable();
            table.restore(StateFileImage.read(file).auth());
            return table.state();
        } catch (DamagedFileException | DiskException | IllegalArgumentException e) {
            throw new IOException("cannot read the users in " + path + ": " + e.getMessage(), e);
        }
    }

    /** CRC-32C of the whole file or of etcd's buckets, which identifies the snapshot. */
    public long hash() throws IOException {
        return etcd != null ? etcd.contentHash() : checksum(path);
    }

    private static long checksum(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            return StateCopy.checksum(channel);
        }
    }

    private void copyTo(Path target) throws IOException {
        try (InputStream in = Files.newInputStream(path);
                OutputStream out = Files.newOutputStream(target)) {
            copyState("copying", in, out);
        }
    }

    private void copyState(String step, InputStream in, OutputStream out) throws IOException {
        byte[] buffer = new byte[BUFFER_BYTES];
        long left = stateBytes;
        while (left > 0) {
            progress.report(step, stateBytes - left, stateBytes);
            int read = in.readNBytes(buffer, 0, (int) Math.min(buffer.length, left));
            if (read == 0) {
                throw new IOException(path + " was truncated while it was read");
            }
            out.write(buffer, 0, read);
            left -= read;
        }
    }

    /** Returns the members of the cluster that has saved this snapshot, if that has an authority; otherwise none. */
    public List<MemberRow> membersOfSecureCluster() throws IOException {
        if (etcd != null) {
            return List.of();
        }
        Path scratch = createScratchDirectory();
        try {
            SqliteLibrary.load(scratch);
            try (SqliteFile file = SqliteFile.openUnchanging(path)) {
                StateImage image = StateFileImage.read(file);
                return AuthState.EMPTY.with(image.auth()).trust().hasAuthority() ? image.members() : List.of();
            }
        } catch (DamagedFileException | DiskException | DataDirectoryException e) {
            return List.of(); // the restore reports the cause
        } finally {
            PrivateFiles.deleteTree(scratch);
        }
    }
}
