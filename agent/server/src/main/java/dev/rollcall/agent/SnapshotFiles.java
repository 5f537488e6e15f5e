package dev.rollcall.agent;

import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.config.ConfigException;
import dev.rollcall.agent.config.flags.ConfigLoader;
import dev.rollcall.agent.member.api.StartException;
import dev.rollcall.agent.member.membership.RestoredCluster;
import dev.rollcall.storage.row.StateMeta;
import dev.rollcall.storage.sqlite.DamagedFileException;
import dev.rollcall.storage.sqlite.DataDirectoryException;
import dev.rollcall.storage.sqlite.DiskException;
import dev.rollcall.storage.sqlite.SavedSnapshot;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code rollcall snapshot status} and {@code restore}: they read a saved snapshot and need no running agent. */
final class SnapshotFiles {
    private static final Set<String> RESTORE_FLAGS =
            Set.of("name", "data-dir", "initial-cluster", "initial-advertise-peer-urls", "initial-cluster-token");
    private static final Set<String> STATUS_FLAGS = Set.of("w", "write-out");

    private static final String STATUS_HELP = """
            Usage: rollcall snapshot status FILE [-w table|json]
            Verifies every checksum of a saved snapshot and prints its revision and size.

              -w, --write-out FORMAT   table or json (default: table)

            Example: rollcall snapshot status backup.db
            """;
    private static final String RESTORE_HELP = """
            Usage: rollcall snapshot restore FILE [flags]
            Creates the data directory of one member of a new cluster that starts with the snapshot's keys.
            Run it once for each member with the same file, then start the members with the same flags.

              --name NAME                          name of the member (default: default)
              --data-dir DIR                       directory to create (default: NAME.rollcall)
              --initial-cluster NAME=URL,..        all members of the new cluster (default: this member)
              --initial-advertise-peer-urls URL,.. peer URLs of this member (default: as in --initial-cluster)
              --initial-cluster-token TOKEN        distinguishes clusters with the same members

            Example: rollcall snapshot restore backup.db --name n1 --data-dir n1.rollcall
                       --initial-cluster n1=http://a:2380,n2=http://b:2380 --initial-advertise-peer-urls http://a:2380
            """;

    private SnapshotFiles() {}

    /** An error of the command line; the process exits with code 2. */
    private static final class UsageException extends Exception {
        private static final long serialVersionUID = 1;

        UsageException(String message) {
            super(message);
        }
    }

    /** The file that a command works on, and its flags as {@code --name=value}. */
    private record Arguments(Path file, List<String> flags) {
        static Arguments parse(List<String> words, Set<String> known) throws UsageException {
            String file = null;
            List<String> flags = new ArrayList<>();
            boolean options = true;
            for (int i = 0; i < words.size(); i++) {
                // The other commands also accept -wjson.
                String word = options ? words.get(i).replaceFirst("(?i)^-w(?=json$|table$)", "-w=") : words.get(i);
                if (options && word.equals("--")) {
                    options = false;
                    continue;
                }
                if (!options || !word.startsWith("-")) {
                    if (file != null) {
                        throw new UsageException("unexpected argument '" + word + "'");
                    }
                    file = word;
                    continue;
                }
                int equals = word.indexOf('=');
                String name = (equals < 0 ? word : word.substring(0, equals)).replaceFirst("^--?", "");
                if (!known.contains(name)) {
                    throw new UsageException("unknown option '" + word + "'");
                }
                if (equals < 0 && ++i == words.size()) {
                    throw new UsageException(word + " needs a value");
                }
                flags.add("--" + name + "=" + (equals < 0 ? words.get(i) : word.substring(equals + 1)));
            }
            if (file == null) {
                throw new UsageException("name the file of the snapshot");
            }
            return new Arguments(Path.of(file), flags);
        }
    }

    /** Whether a command line, without the program's name, is one of these commands. */
    static boolean handles(List<String> args) {
        return args.size() > 1
                && args.get(0).equals("snapshot")
                && (args.get(1).equals("status") || args.get(1).equals("restore"));
    }

    /**
     * Runs a command.
     *
     * @param args a command line that it {@link #handles}
     * @return the exit code: 2 for an error of the command line, 1 for any other
     */
    static int run(List<String> args, Appendable out, Appendable err) throws IOException {
        boolean status = args.get(1).equals("status");
        List<String> words = args.subList(2, args.size());
        if (words.contains("--help") || words.contains("-h")) {
            out.append(status ? STATUS_HELP : RESTORE_HELP);
            return 0;
        }
        try {
            out.append(status ? status(words) : restore(words)).append('\n');
            return 0;
        } catch (UsageException e) {
            err.append("rollcall: " + e.getMessage() + ", see rollcall snapshot " + args.get(1) + " --help\n");
            return Main.USAGE;
        } catch (NoSuchFileException e) {
            err.append("rollcall: " + e.getFile() + " does not exist\n");
        } catch (DamagedFileException e) {
            err.append("rollcall: the snapshot is damaged: " + e.getMessage() + "\n");
        } catch (IOException | DataDirectoryException | DiskException | StartException e) {
            err.append("rollcall: " + e.getMessage() + "\n");
        }
        return 1;
    }

    private static String status(List<String> words) throws UsageException, IOException {
        Arguments arguments = Arguments.parse(words, STATUS_FLAGS);
        @Nullable String format = null;
        for (String flag : arguments.flags()) {
            format = flag.substring(flag.indexOf('=') + 1).toLowerCase(Locale.ROOT);
            if (!format.equals("json") && !format.equals("table")) {
                throw new UsageException("unknown format '" + format + "'");
            }
        }
        SavedSnapshot.Summary summary = SavedSnapshot.open(arguments.file()).summary();
        String hash = Long.toHexString(summary.hash());
        if ("json".equals(format)) {
            return new JsonObject()
                    .put("hash", hash)
                    .put("revision", summary.state().revision())
                    .put("totalKey", summary.keys())
                    .put("totalSize", summary.sizeBytes())
                    .put("index", summary.state().applied())
                    .encode();
        }
        return "hash " + hash + ", revision " + summary.state().revision() + ", " + summary.keys()
                + " revisions of keys, " + summary.sizeBytes() + " bytes";
    }

    private static String restore(List<String> words) throws UsageException, IOException {
        Arguments arguments = Arguments.parse(words, RESTORE_FLAGS);
        SavedSnapshot snapshot = SavedSnapshot.open(arguments.file());
        AgentConfig config;
        try {
            config = ConfigLoader.load(arguments.flags().toArray(String[]::new), Map.of());
        } catch (ConfigException e) {
            throw new UsageException(e.line());
        }
        RestoredCluster cluster = RestoredCluster.of(config, snapshot.hash());
        StateMeta restored = snapshot.restore(config.storage().dataDir(), cluster.identity(), cluster.members());
        return "created " + config.storage().dataDir() + " for member "
                + Long.toHexString(cluster.identity().memberId()) + " of the new cluster "
                + Long.toHexString(cluster.identity().clusterId()) + " at revision " + restored.revision();
    }
}
