package dev.rollcall.agent.server.backup;

import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.files.Sha256;
import dev.rollcall.storage.sqlite.SavedSnapshot;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The backups of one member in a directory, which other members and programs may share. A file is named {@code
 * rollcall-MEMBER-CLUSTER-TIME-rREVISION.db}, and gets that name only after it is durable and verified. All methods block.
 */
final class BackupDirectory {
    private static final Logger log = LoggerFactory.getLogger(BackupDirectory.class);
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'", Locale.ROOT).withZone(ZoneOffset.UTC);
    private static final int PIECE_BYTES = 128 << 10;
    private static final int MAX_NAME_LENGTH = 100;

    /** The store may be on the same disk. It refuses writes at half of this, or at an eighth of a small disk. */
    private static final long RESERVE_BYTES = 128L << 20;

    private static final int RESERVE_PART = 4;

    private final Path directory;
    private final String prefix;
    private final Pattern ownName;
    private final Path part;

    /** @param revision the backup holds at least this revision */
    record Backup(Path file, Instant time, long revision) {}

    BackupDirectory(Path directory, String member, long clusterId) {
        this.directory = directory;
        this.prefix = "rollcall-" + fileName(member) + "-" + Long.toHexString(clusterId) + "-";
        this.ownName = Pattern.compile(Pattern.quote(prefix) + "(\\d{8}T\\d{6}Z)-r(\\d{1,18})\\.db");
        this.part = directory.resolve("." + prefix + "part");
    }

    /** The name of a member can be long, and can have slashes. */
    private static String fileName(String member) {
        String plain =
                member.substring(0, Math.min(member.length(), MAX_NAME_LENGTH)).replaceAll("[^\\w.-]", "_");
        return plain.equals(member) ? plain : plain + "_" + Integer.toHexString(member.hashCode());
    }

    /** Returns the newest backup up to a time that is still intact; null if there is none. */
    @Nullable
    Backup lastGood(Instant now) throws IOException {
        if (!Files.isDirectory(directory)) {
            return null;
        }
        for (Backup backup : newestFirst(now)) {
            try {
                verify(backup.file());
                return backup;
            } catch (IOException e) {
                log.warn("backup: {}", e.getMessage());
            }
        }
        return null;
    }

    /** Creates the directory, and fails if it cannot be written. Deletes the incomplete file of a killed agent. */
    void prepare() throws IOException {
        if (!Files.isDirectory(directory)) {
            if (Files.exists(directory, LinkOption.NOFOLLOW_LINKS)) {
                throw new IOException("it is not a directory");
            }
            PrivateFiles.createParents(part);
        }
        Files.deleteIfExists(part);
        Files.delete(Files.createFile(part));
    }

    /** Writes a backup in the format of {@code rollcall snapshot save}. A failure leaves no file. */
    Backup write(StateSnapshots.Snapshot snapshot, Instant time, long revision) throws IOException {
        requireSpace(snapshot.sizeBytes());
        Path file = directory.resolve(prefix + TIME.format(time) + "-r" + revision + ".db");
        try (AtomicFile out = new AtomicFile(part)) {
            copy(snapshot, out);
            verify(part);
            out.commit(file);
        }
        // Before older backups are deleted, the name of this one must survive a loss of power.
        PrivateFiles.force(directory);
        return new Backup(file, time, revision);
    }

    private void requireSpace(long bytes) throws IOException {
        long total = directory.toFile().getTotalSpace();
        long free = directory.toFile().getUsableSpace();
        long needed = bytes + Math.min(RESERVE_BYTES, total / RESERVE_PART);
        // Some network file systems report no size.
        if (total > 0 && free < needed) {
            throw new IOException("its disk has " + (free >> 20) + " MiB free, and " + ((needed >> 20) + 1)
                    + " MiB are needed: free some space");
        }
    }

    private static void copy(StateSnapshots.Snapshot snapshot, AtomicFile out) throws IOException {
        MessageDigest sha = Sha256.create();
        for (long at = 0; at < snapshot.sizeBytes(); at += PIECE_BYTES) {
            byte[] piece = snapshot.read(at, (int) Math.min(PIECE_BYTES, snapshot.sizeBytes() - at));
            sha.update(piece);
            out.write(piece);
        }
        out.write(sha.digest());
    }

    /** Checks header, size and hash. The member has checked every row of the snapshot from which the hash was made. */
    private static void verify(Path file) throws IOException {
        var unused = SavedSnapshot.open(file);
    }

    /**
     * Deletes all but the newest backups. Keeps those of a later time or revision than the one just written, so that neither a
     * wrong clock nor a store that was emptied by mistake displaces them. A backup ahead of the schedule replaces the
     * previous one if that was ahead of it too, so that a series of them does not displace the scheduled ones.
     */
    void prune(Backup written, int keep, Duration interval) throws IOException {
        List<Backup> backups = new ArrayList<>(newestFirst(written.time()));
        backups.removeIf(backup -> backup.revision() > written.revision());
        if (backups.size() > 2
                && isEarly(backups.get(0), backups.get(1), interval)
                && isEarly(backups.get(1), backups.get(2), interval)) {
            Files.deleteIfExists(backups.remove(1).file());
        }
        for (Backup backup : backups.stream().skip(keep).toList()) {
            Files.deleteIfExists(backup.file());
        }
    }

    /** Names have whole seconds. */
    private static boolean isEarly(Backup backup, Backup previous, Duration interval) {
        return Duration.between(previous.time(), backup.time()).toSeconds() < interval.toSeconds();
    }

    private List<Backup> newestFirst(Instant until) throws IOException {
        List<Backup> backups = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory)) {
            for (Path file : files) {
                Backup backup = parse(file);
                if (backup != null && !backup.time().isAfter(until)) {
                    backups.add(backup);
                }
            }
        } catch (DirectoryIteratorException e) {
            throw new IOException(e.getMessage(), e);
        }
        backups.sort(Collections.reverseOrder(Comparator.comparing(Backup::time).thenComparing(Backup::revision)));
        return backups;
    }

    /** Returns null for a file that this member has not written. */
    private @Nullable Backup parse(Path file) {
        Matcher name = ownName.matcher(String.valueOf(file.getFileName()));
        if (!name.matches() || !Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
            return null;
        }
        try {
            return new Backup(file, TIME.parse(name.group(1), Instant::from), Long.parseLong(name.group(2)));
        } catch (DateTimeParseException e) {
            return null;
        }
    }
}
