package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.platform.runtime.UserDirectories;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import dev.rollcall.storage.files.Sha256;
import dev.rollcall.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A note outside the data directory that a voter which serves other hosts has a store. It tells a first start from one in another
 * working directory, or with a directory that is lost or not mounted, which would found an empty cluster in place of the real one.
 *
 * <p>The file is in {@code $XDG_STATE_HOME/rollcall}, and is named after the name, the data directory as it is written, and the lowest
 * client port. Its lines are the absolute directory, and the token and the other voters in the flags.
 */
public final class LastStart {
    private static final Logger log = LoggerFactory.getLogger(LastStart.class);
    private static final int NAME_BYTES = 8;

    private final MemberConfig config;
    /** Null if the voter never founds a cluster, only this host reaches it, or the user has no home outside the data directory. */
    private final @Nullable Path file;

    public LastStart(MemberConfig config, Map<String, String> environment) {
        this.config = config;
        Path state = !config.automatic() && servesOtherHosts(config) ? UserDirectories.state(environment) : null;
        this.file = state == null || state.startsWith(directory()) ? null : state.resolve(fileName(config));
    }

    private static boolean servesOtherHosts(MemberConfig config) {
        return Stream.of(
                        config.urls().listenClients(),
                        config.urls().listenPeers(),
                        config.bootstrap().peerUrlsWithout(config.name()))
                .flatMap(List::stream)
                .anyMatch(url -> !HostAddress.isLoopback(url.host()));
    }

    private static String fileName(MemberConfig config) {
        int port = config.urls().listenClients().stream()
                .mapToInt(HttpUrl::port)
                .min()
                .orElse(0);
        String voter = config.name() + "\n" + config.dataDir().normalize() + "\n" + port;
        byte[] hash = Sha256.create().digest(voter.getBytes(StandardCharsets.UTF_8));
        return "voter-" + HexFormat.of().formatHex(hash, 0, NAME_BYTES);
    }

    /** The flags that describe the cluster. A later start may omit this member's own entry. */
    private String cluster() {
        MemberConfig.Bootstrap bootstrap = config.bootstrap();
        return bootstrap.token() + " " + HttpUrl.sorted(bootstrap.peerUrlsWithout(config.name()));
    }

    private Path directory() {
        return config.dataDir().toAbsolutePath().normalize();
    }

    /**
     * Checks a voter without data before it asks its peers.
     *
     * @throws StartException if its store is in another working directory
     */
    void refuseOtherDirectory() {
        List<String> last = read();
        if (!last.isEmpty() && DataDirectory.isUsed(Path.of(last.get(0)))) {
            throw new StartException("not founding a second cluster: " + directory() + " has no store, and that of "
                    + config.name() + " is in " + last.get(0) + ". Start with --data-dir " + last.get(0)
                    + ", or give another cluster its own --name");
        }
    }

    /**
     * Checks a voter that is about to found a cluster. Other voters or another token in the flags mean a new cluster.
     *
     * @throws StartException if it had a store of the same cluster
     */
    void refuseSecondFounding() {
        List<String> last = read();
        if (!last.isEmpty() && last.get(1).equals(cluster()) && !isAbandoned(Path.of(last.get(0)))) {
            throw new StartException("not founding a second cluster: the store of " + config.name() + " was in "
                    + last.get(0) + ", and is gone. Mount that directory, restore a backup, or replace this member if"
                    + " its cluster still runs. To found an empty cluster without users, delete " + file);
        }
    }

    /** Whether the last start was in another working directory, which has been deleted as a whole. */
    private boolean isAbandoned(Path last) {
        return !last.equals(directory()) && !Files.exists(last.resolveSibling("."));
    }

    /** Returns both lines, or none. */
    private List<String> read() {
        if (file == null || !Files.exists(file)) {
            return List.of();
        }
        try {
            List<String> lines = List.of(Files.readString(file).split("\n", 2));
            return lines.size() == 2 ? lines : List.of();
        } catch (IOException e) {
            throw new StartException(
                    "cannot read " + file + ", which says whether " + config.name()
                            + " has a store elsewhere: correct its permissions, or delete it",
                    e);
        }
    }

    /** Notes the store, once it exists. A container often has no place for the note, and starts without it. */
    public void save() {
        if (file == null) {
            return;
        }
        try {
            PrivateFiles.createParents(file);
            AtomicFile.replace(file, ".next", directory() + "\n" + cluster());
        } catch (IOException e) {
            log.info(
                    "cannot write {}: set XDG_STATE_HOME to a lasting directory, so that a start without {} is refused",
                    file,
                    directory());
        }
    }
}
