package dev.rollcall.storage.sqlite;

import dev.rollcall.storage.apply.StateImage;
import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.member.MemberRow;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The locked data directory that a snapshot is restored into. The store is built in its subdirectory {@code restoring} and
 * then moved up, so that the directory can be a mount point and keeps the agent's other files. No member starts while that
 * subdirectory exists.
 */
final class RestoreTarget implements AutoCloseable {
    static final String STAGING = "restoring";

    /** What may be in a directory without a store: the saved services of the agent, and files without data. */
    private static final Pattern KEPT = Pattern.compile(
            "services\\.json.*|identity|lost\\+found|LOCK|addresses|native|ballast|removed|replaced-\\d+|" + STAGING);

    private final Path path;
    private final Path staging;
    private final FileChannel lock;
    private final boolean created;
    private boolean installing;

    /**
     * Locks the directory, and creates it if necessary.
     *
     * @param replace whether it may contain a store, or any other files
     * @throws DataDirectoryException if it cannot be used
     */
    RestoreTarget(Path directory, boolean replace) throws IOException {
        created = !Files.exists(directory);
        path = DataDirectory.prepare(directory);
        staging = path.resolve(STAGING);
        if (!replace) {
            requireUnused(path);
        }
        lock = DataDirectory.acquire(path);
    }

    private static void requireUnused(Path path) throws IOException {
        String name = "data directory " + path;
        if (DataDirectory.isUsed(path)) {
            throw new DataDirectoryException(name + " already contains a store: stop its agent and add --replace, which"
                    + " moves the store aside, or use another --data-dir");
        }
        try (Stream<Path> files = Files.list(path)) {
            List<String> others = files.map(file -> String.valueOf(file.getFileName()))
                    .filter(KEPT.asMatchPredicate().negate())
                    .sorted()
                    .toList();
            if (!others.isEmpty()) {
                throw new DataDirectoryException(name + " is not empty: it contains " + others.get(0)
                        + "; add --replace to restore into it, or use another --data-dir");
            }
        }
    }

    /** Returns the empty directory in which the store is built. */
    Path staging() throws IOException {
        // What an interrupted restore has left may be incomplete, and must not start if this restore fails too.
        installing = Files.exists(staging);
        PrivateFiles.emptyDirectory(staging);
        return staging;
    }

    /**
     * Reads the small tables of the stores in the directory, including those that were moved aside. A store counts only if a member
     * has started with it, so that a repeated restore has the result of the first.
     */
    List<StateImage> servedStores() throws IOException {
        List<Path> directories = new ArrayList<>(List.of(path));
        try (DirectoryStream<Path> aside = Files.newDirectoryStream(path, "{replaced-*,removed}")) {
            aside.forEach(directories::add);
        }
        List<StateImage> stores = new ArrayList<>();
        for (Path directory : directories) {
            for (Path file : DataDirectory.memberFiles(directory)) {
                if (StateFileNames.isGeneration(String.valueOf(file.getFileName()))) {
                    read(file).ifPresent(stores::add);
                }
            }
        }
        stores.removeIf(store -> store.members().stream().noneMatch(MemberRow::started));
        return stores;
    }

    private static Optional<StateImage> read(Path state) {
        try (SqliteFile file = SqliteFile.openForMaintenance(state, StateFile.FORMAT)) {
            return Optional.of(StateFileImage.read(file));
        } catch (DamagedFileException | DiskException e) {
            return Optional.empty(); // a restore is the remedy for a damaged store
        }
    }

    /** Makes the built store that of the directory. Returns where the former store is now; null if there was none. */
    @Nullable
    Path install() throws IOException {
        installing = true;
        Path aside = null;
        if (!DataDirectory.memberFiles(path).isEmpty()) {
            int number = 1;
            do {
                aside = path.resolve("replaced-" + number++);
            } while (Files.exists(aside));
            PrivateFiles.createDirectory(aside);
            moveStore(path, aside);
        }
        moveStore(staging, path);
        PrivateFiles.deleteTree(staging);
        PrivateFiles.force(path);
        return aside;
    }

    private static void moveStore(Path from, Path to) throws IOException {
        for (Path file : DataDirectory.memberFiles(from)) {
            Files.move(file, to.resolve(String.valueOf(file.getFileName())));
        }
        PrivateFiles.force(to);
    }

    /** Unlocks the directory. If nothing was installed, deletes what this restore has created. */
    @Override
    public void close() throws IOException {
        try {
            if (!installing) {
                PrivateFiles.deleteTree(created ? path : staging);
            }
        } finally {
            DataDirectory.release(path, lock);
        }
    }
}
