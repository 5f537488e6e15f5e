package dev.rollcall.agent.cli;

import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.cli.migrate.EtcdExport;
import dev.rollcall.agent.cli.migrate.EtcdStore;
import dev.rollcall.agent.cli.migrate.Messages;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.storage.api.EtcdException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "export",
        description = "Copies the store into an empty etcd.",
        subcommands = ExportCommand.Etcd.class,
        footer = {"", "Example: rollcall export etcd --to http://10.0.0.5:2379"})
final class ExportCommand {

    @Command(
            name = "etcd",
            description = {
                "Copies keys, leases, roles and users into an empty etcd, and verifies the keys.",
                "Revisions, history and passwords cannot be copied. Each user gets the password in its file in --directory, which is created if need be.",
                "Stop the clients first: the exit code is 1 if one has changed the store during the copy."
            },
            footer = {"", "Example: rollcall export etcd --endpoints 10.0.0.1:2379 --to 10.0.0.5:2379"})
    static final class Etcd extends RootCommand implements Runnable {
        /** Above what the source can reach until its clients have moved. */
        private static final long REVISION_MARGIN = 1_000_000_000;

        @Option(names = "--to", required = true, paramLabel = "URL,..", description = "members of the empty etcd")
        private String to = "";

        @Option(
                names = "--to-cacert",
                paramLabel = "FILE",
                description = "CA certificates that etcd is verified with (default: the system's)")
        private @Nullable String ca;

        @Option(names = "--to-cert", paramLabel = "FILE", description = "client certificate for etcd")
        private @Nullable String certificate;

        @Option(names = "--to-key", paramLabel = "FILE", description = "private key of --to-cert")
        private @Nullable String key;

        @Option(names = "--to-insecure-skip-tls-verify", description = "accept any certificate of etcd, for tests only")
        private boolean skipVerification;

        @Option(
                names = "--to-user",
                paramLabel = "NAME[:PASSWORD]",
                description = "user of etcd with the role root, if etcd has authentication")
        private @Nullable String user;

        @Option(
                names = "--to-password-file",
                paramLabel = "FILE",
                description = "file whose first line is the password of --to-user")
        private @Nullable Path passwordFile;

        @Option(
                names = "--whole-ttl",
                description =
                        "give each lease its whole TTL, for clients that keep renewing it. Otherwise its remaining time becomes its TTL")
        private boolean wholeTtl;

        private final Map<String, String> files = new TreeMap<>();
        private final List<String> generated = new ArrayList<>();

        @Override
        public void run() {
            TlsOptions targetTls = new TlsOptions("--to-", ca, certificate, key, skipVerification);
            List<StoreEndpoint> targets = parse("--to: ", () -> targetTls.parse(to));
            CredentialOptions.Login login = targetLogin();
            try (BlockingEtcdClient source = etcdClient();
                    BlockingEtcdClient target =
                            new BlockingEtcdClient(targets, targetTls.credentials(), "--to-cacert", null)) {
                Calls fromCalls = new Calls(source, this::newToken, false);
                Calls intoCalls = new Calls(target, () -> login == null ? null : logIn(target, login), true);
                intoCalls.logIn();
                EtcdStore from = new EtcdStore("the source at " + endpoints().get(0), fromCalls);
                EtcdStore into = new EtcdStore("etcd at " + targets.get(0), intoCalls);
                report(new EtcdExport(from, into, wholeTtl, new Messages(err())).run(this::password));
            }
        }

        private @Nullable String newToken() {
            forgetToken();
            return token();
        }

        private CredentialOptions.@Nullable Login targetLogin() {
            if (user == null && passwordFile == null) {
                return null;
            }
            String[] parts = user == null ? new String[0] : user.split(":", 2);
            boolean onePassword = parts.length == (passwordFile == null ? 2 : 1);
            refuseIf(!onePassword, "give --to-user NAME:PASSWORD, or --to-user NAME and --to-password-file");
            return new CredentialOptions.Login(
                    parts[0], passwordFile == null ? parts[1] : PasswordFile.read(passwordFile), "--to-user");
        }

        private static @Nullable String logIn(BlockingEtcdClient target, CredentialOptions.Login login) {
            try {
                return target.logIn(login);
            } catch (CommandException e) {
                throw new CommandException("cannot log in to etcd as " + login + ": " + e.line());
            }
        }

        private String password(String name) {
            // A name can contain a slash.
            Path file =
                    passwordFile(URLEncoder.encode(name, StandardCharsets.UTF_8).replace("%40", "@"));
            if (!Files.exists(file)) {
                generated.add(name);
            }
            files.put(name, file.toString());
            return PasswordFile.readOrCreate(file);
        }

        private void report(EtcdExport.Result result) {
            List<String> notes = notes(result);
            JsonObject json = new JsonObject()
                    .put("revision", result.revision())
                    .put("keys", result.keys())
                    .put("expiredKeys", result.expiredKeys())
                    .put("leases", result.leases())
                    .put("roles", result.roles())
                    .put("users", result.users())
                    .put("passwordFiles", new JsonObject(new TreeMap<String, Object>(files)))
                    .put("sourceChanged", result.laterWrite() != null)
                    .put("notes", new JsonArray(notes));
            String summary = "copied revision %s and verified its keys: keys %s, leases %s, roles %s, users %s\n"
                    .formatted(result.revision(), result.keys(), result.leases(), result.roles(), result.users());
            printResult(json, summary + notes.stream().map(PlainText::escape).collect(Collectors.joining("\n")));
            if (result.laterWrite() != null) {
                out().flush();
                throw new CommandException("the source was written during the copy, so etcd lacks the changes of "
                        + result.laterWrite() + ": stop the clients, and repeat the copy into an empty etcd");
            }
        }

        private List<String> notes(EtcdExport.Result result) {
            List<String> notes = new ArrayList<>();
            notes.add(
                    "revisions, versions and history are not kept: clients must list their keys again, and take their locks again");
            if (result.firstRevision() <= result.revision()) {
                notes.add("etcd began at revision " + result.firstRevision()
                        + ", so a resumed watch misses changes without"
                        + " an error. Restart all clients. For Kubernetes, also run 'etcdctl snapshot save FILE', and start etcd from"
                        + " 'etcdutl snapshot restore FILE --bump-revision " + (result.revision() + REVISION_MARGIN)
                        + " --mark-compacted'");
            }
            if (result.leases() > 0 && !wholeTtl) {
                notes.add(
                        "the remaining time of each lease is its TTL in etcd, also for renewals; --whole-ttl keeps the TTL instead");
            }
            if (result.expiredKeys() > 0) {
                notes.add("keys that are not in etcd because their lease has ended: " + result.expiredKeys());
            }
            for (String name : result.created()) {
                String state = generated.contains(name) ? " has a new password, in " : " has the password in ";
                notes.add("user " + name + state + files.get(name));
            }
            if (!result.created().isEmpty()) {
                notes.add(
                        "passwords cannot be read from a store: give the clients those in the files, or set the old ones with 'etcdctl user passwd NAME'");
            }
            if (result.users() > 0) {
                notes.add(
                        "restart the clients that have logged in: etcd can wait for the log index in a token instead of refusing it");
            }
            if (result.tokens() > 0) {
                notes.add("etcd has no long-lived tokens: the clients of " + result.tokens()
                        + " need a password or a certificate");
            }
            if (result.authMissing()) {
                notes.add(
                        "authentication is off in etcd, so every client can read all keys: run 'etcdctl auth enable' there");
            }
            return notes;
        }
    }

    /**
     * The calls to one side.
     *
     * @param tokens logs in; returns null without a user
     * @param target whether errors name the options that begin with {@code --to}
     */
    private record Calls(BlockingEtcdClient client, Supplier<@Nullable String> tokens, boolean target)
            implements EtcdStore.Client {
        @Override
        public <T extends Message> T call(EtcdMethod method, Message request, Parser<T> parser) {
            try {
                return client.callOrThrow(method, request, parser);
            } catch (EtcdException e) {
                String ofTarget = e.text()
                        .replace(" --token,", "")
                        .replace("--endpoints", "--to")
                        .replaceAll("--(user|cacert|cert|key|insecure-skip)\\b", "--to-$1");
                throw target ? new EtcdException(e.code(), ofTarget) : e;
            }
        }

        @Override
        public synchronized boolean logIn() {
            String token = tokens.get();
            client.useToken(token);
            return token != null;
        }
    }
}
