package dev.rollcall.agent.server.snapshot;

import dev.rollcall.agent.server.config.flags.RestoreFlags;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.platform.process.CommandHelp;
import dev.rollcall.registry.platform.settings.Booleans;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.storage.etcd.EtcdSnapshot;
import dev.rollcall.storage.etcd.ReadProgress;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.sqlite.DataDirectoryException;
import dev.rollcall.storage.sqlite.DiskException;
import dev.rollcall.storage.sqlite.MemberIdentity;
import dev.rollcall.storage.sqlite.RevisionBump;
import dev.rollcall.storage.sqlite.SavedSnapshot;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** {@code rollcall snapshot status} and {@code restore}: they read a saved snapshot and need no running agent. */
public final class SnapshotFiles {
    private static final int USAGE = 2;

    private static final String BUMP = "bump-revision";
    private static final String MARK_COMPACTED = "mark-compacted";
    private static final String REPLACE = "replace";
    private static final String SKIP_HASH = "skip-hash-check";
    /** Flags that need no value. */
    private static final Set<String> SWITCHES = Set.of(MARK_COMPACTED, REPLACE, SKIP_HASH);

    private static final Set<String> RESTORE_FLAGS =
            Set.of("name", "data-dir", "initial-cluster", "initial-advertise-peer-urls", "initial-cluster-token", BUMP);
    private static final Set<String> STATUS_FLAGS = Set.of("w", "write-out");

    public static final String STATUS_HELP = """
            Usage: rollcall snapshot status FILE [-w table|json]
            Verifies every checksum of a snapshot of Rollcall or etcd and prints its revision and size.

              -w, --write-out FORMAT   table or json (default: table)

            Example: rollcall snapshot status backup.db
            """;
    public static final String RESTORE_HELP = """
            Usage: rollcall snapshot restore FILE [flags]
            Creates the store of one member of a new cluster that starts with the snapshot's keys.
            The snapshot is one of Rollcall, or of etcd 3.4 to 3.7.
            Run it once for each member with the same file and --initial-cluster, then start the members.
            A cluster that --init has founded is restored on one voter, with the defaults of --init.

              --name NAME                          name of the member (default: default)
              --data-dir DIR                       data directory of the member (default: NAME.rollcall;
                                                   for a cluster of --init, in ~/.local/state/rollcall)
              --initial-cluster NAME=URL,..        all members of the new cluster; required if the old one had several
              --initial-advertise-peer-urls URL,.. peer URLs of this member (default: as in --initial-cluster)
              --initial-cluster-token TOKEN        distinguishes clusters with the same members
              --bump-revision N                    adds N to the revision, so that watchers list the keys again
                                                   (default: 1000000000, more after an earlier restore; 0 for etcd's snapshot)
              --mark-compacted                     gives a snapshot of etcd the default --bump-revision too
              --replace                            moves a store in the directory to DIR/replaced-1; other files stay
              --skip-hash-check                    ignores the hash at the end of the file; etcd's member/snap/db has none

            Example: rollcall snapshot restore backup.db --name n1 --data-dir n1.rollcall
                       --initial-cluster n1=http://a:2380,n2=http://b:2380
            """;

    private SnapshotFiles() {}

    /** The file that a command works on, and the values of its flags by name. */
    private record Arguments(Path file, Map<String, String> flags) {
        static Arguments parse(List<String> words, Set<String> valued, Set<String> switches) throws ConfigException {
            String file = null;
            Map<String, String> flags = new LinkedHashMap<>();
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
                        throw new ConfigException("unexpected argument '" + word + "'");
                    }
                    file = word;
                    continue;
                }
                int equals = word.indexOf('=');
                String name = (equals < 0 ? word : word.substring(0, equals)).replaceFirst("^--?", "");
                if (!valued.contains(name) && !switches.contains(name)) {
                    throw new ConfigException("unknown option '" + word + "'");
                }
                if (equals < 0 && switches.contains(name)) {
                    flags.put(name, "true");
                    continue;
                }
                if (equals < 0 && ++i == words.size()) {
                    throw new ConfigException(word + " needs a value");
                }
                flags.put(name, equals < 0 ? words.get(i) : word.substring(equals + 1));
            }
            if (file == null) {
                throw new ConfigException("name the file of the snapshot");
            }
            return new Arguments(Path.of(file), flags);
        }

        RestoreFlags member() throws ConfigException {
            return RestoreFlags.read(flags.entrySet().stream()
                    .map(flag -> "--" + flag.getKey() + "=" + flag.getValue())
                    .toList());
        }

        /** Removes a switch from the flags and returns whether it is on. */
        boolean takeSwitch(String name) throws ConfigException {
            String value = Objects.requireNonNullElse(flags.remove(name), "false");
            Boolean on = Booleans.parse(value);
            if (on == null) {
                throw new ConfigException("--" + name + ": '" + value + "' is neither true nor false");
            }
            return on;
        }

        /** Removes the flags that change the revision. */
        RestorePlan.Bump takeBump() throws ConfigException {
            Boolean compacted = flags.containsKey(MARK_COMPACTED) ? takeSwitch(MARK_COMPACTED) : null;
            String value = flags.remove(BUMP);
            if (value == null) {
                return compacted == null
                        ? new RestorePlan.Bump(null, false)
                        : new RestorePlan.Bump(compacted ? null : 0L, compacted);
            }
            long bump = value.matches("[0-9]{1,18}") ? Long.parseLong(value) : -1;
            if (bump < 0 || bump >= SavedSnapshot.MAX_REVISION) {
                throw new ConfigException(
                        "--" + BUMP + ": '" + value + "' is not a number below " + SavedSnapshot.MAX_REVISION);
            }
            if (compacted != null && compacted != (bump > 0)) {
                throw new ConfigException("--" + MARK_COMPACTED + " and a --" + BUMP + " above 0 need each other");
            }
            return new RestorePlan.Bump(bump, false);
        }
    }

    /** Whether a command line, without the program's name, is one of these commands. */
    public static boolean handles(List<String> args) {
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
    public static int run(List<String> args, PrintStream out, PrintStream err) {
        boolean status = args.get(1).equals("status");
        List<String> words = args.subList(2, args.size());
        if (words.contains("--help") || words.contains(CommandHelp.HELP_ALL) || words.contains("-h")) {
            out.append(status ? STATUS_HELP : RESTORE_HELP);
            return 0;
        }
        try (SnapshotProgress progress = new SnapshotProgress(err)) {
            return execute(status, words, progress, out, err);
        }
    }

    private static int execute(
            boolean status, List<String> words, ReadProgress progress, PrintStream out, PrintStream err) {
        try {
            out.append((status ? status(words, progress, err) : restore(words, progress, err)) + "\n");
            return 0;
        } catch (ConfigException e) {
            err.append("rollcall: " + e.getMessage() + ", see rollcall snapshot " + (status ? "status" : "restore")
                    + " --help\n");
            return USAGE;
        } catch (NoSuchFileException e) {
            err.append("rollcall: " + e.getFile() + " does not exist\n");
        } catch (AccessDeniedException e) {
            err.append("rollcall: no permission for " + e.getFile() + "\n");
        } catch (IOException | DataDirectoryException | DiskException | StartException e) {
            err.append("rollcall: " + PlainText.escape(String.valueOf(e.getMessage())) + "\n");
        }
        return 1;
    }

    private static String status(List<String> words, ReadProgress progress, PrintStream err)
            throws ConfigException, IOException {
        Arguments arguments = Arguments.parse(words, STATUS_FLAGS, Set.of());
        @Nullable String format = null;
        for (String value : arguments.flags().values()) {
            format = value.toLowerCase(Locale.ROOT);
            if (!format.equals("json") && !format.equals("table")) {
                throw new ConfigException("unknown format '" + format + "'");
            }
        }
        SavedSnapshot snapshot = SavedSnapshot.open(arguments.file(), true, progress);
        SavedSnapshot.Summary summary = snapshot.summary();
        EtcdSnapshot etcd = snapshot.etcd();
        warn(etcd, err);
        String hash = Long.toHexString(summary.hash());
        if ("json".equals(format)) {
            JsonObject json = new JsonObject()
                    .put("hash", hash)
                    .put("revision", summary.state().revision())
                    .put("totalKey", summary.keys())
                    .put("totalSize", summary.sizeBytes())
                    .put("index", summary.state().applied());
            if (etcd != null) {
                json.put("etcdVersion", etcd.version())
                        .put("compactRevision", etcd.meta().compactScheduled())
                        .put("leases", etcd.leases().size())
                        .put("users", etcd.users())
                        .put("roles", etcd.roles())
                        .put("authEnabled", etcd.authEnabled());
            }
            return json.encode();
        }
        return "hash " + hash + ", revision " + summary.state().revision() + ", " + summary.keys()
                + " revisions of keys, " + summary.sizeBytes() + " bytes" + describe(etcd);
    }

    /** A further line about a snapshot of etcd. */
    private static String describe(@Nullable EtcdSnapshot etcd) {
        if (etcd == null) {
            return "";
        }
        return ("\nfrom etcd " + etcd.version()).stripTrailing() + ": compact revision "
                + etcd.meta().compactScheduled()
                + ", leases " + etcd.leases().size() + ", users " + etcd.users() + ", roles " + etcd.roles()
                + ", authentication " + (etcd.authEnabled() ? "on" : "off");
    }

    private static void warn(@Nullable EtcdSnapshot etcd, PrintStream err) {
        for (String warning : etcd == null ? List.<String>of() : etcd.warnings()) {
            err.append("rollcall: warning: " + PlainText.escape(warning) + "\n");
        }
    }

    private static String restore(List<String> words, ReadProgress progress, PrintStream err)
            throws ConfigException, IOException {
        Arguments arguments = Arguments.parse(words, RESTORE_FLAGS, SWITCHES);
        RestorePlan.Bump bump = arguments.takeBump();
        boolean replace = arguments.takeSwitch(REPLACE);
        boolean checkHash = !arguments.takeSwitch(SKIP_HASH);
        RestoreFlags member = arguments.member();
        SavedSnapshot snapshot = SavedSnapshot.open(arguments.file(), checkHash, progress);
        List<MemberRow> secure = snapshot.membersOfSecureCluster();
        if (!secure.isEmpty()) {
            SecureDefaults.addTo(arguments.flags(), secure);
            member = arguments.member();
        }
        EtcdSnapshot etcd = snapshot.etcd();
        if (etcd != null && checkHash && !etcd.hasHash()) {
            throw new IOException(
                    arguments.file() + " has no hash at its end, so it is truncated or from a data directory of"
                            + " etcd: use a file of 'etcdctl snapshot save', or add --" + SKIP_HASH);
        }
        warn(etcd, err);
        if (etcd != null && etcd.authEnabled() && !etcd.hasUser(TokenFormats.VOTER_USER)) {
            err.append("rollcall: warning: service discovery needs the user " + TokenFormats.VOTER_USER
                    + ": run 'rollcall auth init --user root' when the members have started\n");
        }
        StringBuilder notes = new StringBuilder();
        RestorePlan plan = new RestorePlan(
                member, snapshot, bump, line -> notes.append("\n").append(line));
        SavedSnapshot.Restored restored = snapshot.restore(member.dataDir(), replace, plan);
        if (!secure.isEmpty()) {
            SecureDefaults.discardUnknownKey(
                    member.dataDir(), restored.settings().auth());
        }
        MemberIdentity owner = restored.settings().owner();
        long added = restored.settings().revisionBump();
        return "created " + member.dataDir() + " for member " + Long.toHexString(owner.memberId())
                + " of the new cluster " + Long.toHexString(owner.clusterId()) + " at revision "
                + restored.state().revision() + describe(etcd)
                + (added > RevisionBump.STEP && bump.amount() == null
                        ? "\nthis directory was restored before: on a member that prints another revision, add --"
                                + BUMP + " " + added
                        : "")
                + (restored.replaced() == null ? "" : "\nthe former store is in " + restored.replaced()) + notes;
    }
}
