package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import java.time.Duration;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes the {@link KeyRule}s. It also lets the voters use their prefixes, and waits until a change has taken effect.
 *
 * @param command has the endpoints and the credentials
 */
record KeyRuleStore(AuthCommand.Change command) {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long POLL_MS = 100;
    private static final int ATTEMPTS = 10;

    /** The rules and their report at one revision. */
    record Stored(List<KeyRule> rules, long revision, JsonReader report) {
        static Stored read(BlockingEtcdClient calls) {
            TxnRequest.Builder request = TxnRequest.newBuilder();
            Stream.of(KeyRule.KEY, KeyRule.REPORT_KEY)
                    .forEach(key -> request.addSuccess(TxnParts.get(
                            KeyRange.key(ByteString.copyFromUtf8(key)).request())));
            List<KeyValue> found =
                    calls.call(EtcdMethod.TXN, request.build(), TxnResponse.parser()).getResponsesList().stream()
                            .map(one -> one.getResponseRange().getKvsList().stream()
                                    .findFirst()
                                    .orElse(KeyValue.getDefaultInstance()))
                            .toList();
            String report = found.get(1).getValue().toStringUtf8();
            try {
                return new Stored(
                        KeyRule.decode(found.get(0).getValue().toStringUtf8()),
                        found.get(0).getModRevision(),
                        new JsonReader(JsonInput.object("the report", report.isEmpty() ? "{}" : report)));
            } catch (InvalidServiceException invalid) {
                throw new CommandException("a key below rollcall/frameworks/ is not valid (" + invalid.getMessage()
                        + "): correct or delete it with 'rollcall kv'");
            }
        }
    }

    Stored read() {
        return command.withStore(Stored::read);
    }

    /** The voters keep a permission until they have withdrawn their keys. */
    Stored change(List<String> prefixes, UnaryOperator<List<KeyRule>> change) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Stored before = read();
            List<KeyRule> rules = change.apply(before.rules());
            String value = command.parse("", () -> KeyRule.encode(rules));
            grantVoters(
                    prefixes,
                    Stream.concat(before.rules().stream(), rules.stream()).toList());
            ByteString key = ByteString.copyFromUtf8(KeyRule.KEY);
            TxnRequest write = TxnParts.when(
                            TxnParts.modifiedAt(key, before.revision()),
                            TxnParts.put(key, ByteString.copyFromUtf8(value), 0))
                    .build();
            TxnResponse written = command.withStore(calls -> calls.call(EtcdMethod.TXN, write, TxnResponse.parser()));
            if (written.getSucceeded()) {
                Stored after = awaitReport(written.getHeader().getRevision());
                grantVoters(prefixes, after.rules());
                return after;
            }
        }
        throw new CommandException("other commands change the rules too: try again");
    }

    private void grantVoters(List<String> prefixes, List<KeyRule> rules) {
        List<Permission> granted;
        try {
            granted = command.permissionsOf(TokenFormats.VOTER_USER);
        } catch (CommandException e) {
            // Any user who may write the rules can adopt a prefix that the agent reads already.
            if (String.valueOf(e.getMessage()).contains(EtcdError.PERMISSION_DENIED.text())) {
                return;
            }
            throw e;
        }
        for (String prefix : granted.isEmpty() ? List.<String>of() : prefixes) {
            Permission needed = permissionFor(prefix, rules);
            if (needed != null && !granted.contains(needed)) {
                command.addRole(TokenFormats.VOTER_USER, List.of(needed));
            } else if (needed == null
                    && (granted.contains(Roles.readable(prefix)) || granted.contains(Roles.writable(prefix)))) {
                command.revoke(TokenFormats.VOTER_USER, Roles.readable(prefix));
            }
        }
    }

    /** Returns what the agent that applies these rules needs for a prefix; null for nothing. */
    static @Nullable Permission permissionFor(String prefix, List<KeyRule> rules) {
        List<KeyRule> own =
                rules.stream().filter(rule -> rule.prefix().equals(prefix)).toList();
        if (own.isEmpty()) {
            return null;
        }
        return own.stream().anyMatch(KeyRule::publishes) ? Roles.writable(prefix) : Roles.readable(prefix);
    }

    private Stored awaitReport(long revision) {
        long endNanos = System.nanoTime() + TIMEOUT.toNanos();
        try (BlockingEtcdClient calls = command.etcdClient()) {
            while (System.nanoTime() < endNanos) {
                Stored now = Stored.read(calls);
                if (now.revision() == 0 || now.report().longNumber("revision") >= revision) {
                    return now;
                }
                Thread.sleep(POLL_MS);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        throw new CommandException(
                "the change is stored, but no agent has applied it yet: all voters need this version;"
                        + " with etcd as the store, the user of one agent has to write rollcall/");
    }
}
