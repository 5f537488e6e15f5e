package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.Target;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.Permission;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of the commands that change {@link KeyRule}s. They also let the voters use the prefix, and wait until a rule has taken effect. */
abstract class KeyRuleCommand extends AuthCommand.Change implements Runnable {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final long POLL_MS = 100;
    private static final int ATTEMPTS = 10;

    @Option(names = "--format", paramLabel = "FORMAT", description = "etcd-naming, go-zero, kratos, kitex or plain")
    @Nullable
    String formatName;

    @Option(
            names = {"--undo", "--off"},
            description = "removes the rule")
    boolean off;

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
                        new JsonReader(JsonReader.parseObject("the report", report.isEmpty() ? "{}" : report)));
            } catch (InvalidServiceException invalid) {
                throw new CommandException("a key below rollcall/frameworks/ is not valid (" + invalid.getMessage()
                        + "): correct or delete it with 'rollcall kv'");
            }
        }
    }

    final KeyFormat format() {
        String name = formatName;
        if (name == null) {
            throw usage("--format is missing: use etcd-naming, go-zero, kratos, kitex or plain");
        }
        return parse("--format: ", () -> KeyFormat.parse(name));
    }

    /** Adds a rule, or replaces that with its prefix. */
    final void set(KeyRule rule) {
        Stored after = change(List.of(rule.prefix()), rules -> {
            rules.stream()
                    .filter(other -> rule.publishes()
                            && other.place().equals(rule.place())
                            && !isOf(other, rule.service())
                            && !isOf(rule, other.service()))
                    .findFirst()
                    .ifPresent(other -> {
                        throw new CommandException(other.service() + " is published below " + other.prefix()
                                + ": choose another prefix, or run 'rollcall publish " + other.service() + " --undo'");
                    });
            return Stream.concat(rules.stream().filter(other -> !other.place().equals(rule.place())), Stream.of(rule))
                    .sorted(Comparator.comparing(KeyRule::place))
                    .toList();
        });
        print(after, rule::equals);
        String problem = after.report().child("problems").text(rule.place());
        if (!problem.isEmpty()) {
            throw new CommandException(
                    "the rule is stored, but the agent " + after.report().text("agent") + " cannot apply it");
        }
    }

    /** Whether a rule publishes this target, or a subset or a port of it. */
    static boolean isOf(KeyRule rule, String target) {
        return Target.candidates(rule.service()).stream()
                .anyMatch(one -> one.service().equals(Labels.of(target)));
    }

    final void remove(Predicate<KeyRule> unwanted) {
        List<KeyRule> ended = stored().rules().stream().filter(unwanted).toList();
        if (ended.isEmpty()) {
            throw new CommandException("there is no such rule: see 'rollcall " + name() + "'");
        }
        List<String> prefixes = ended.stream().map(KeyRule::prefix).toList();
        change(prefixes, rules -> rules.stream().filter(unwanted.negate()).toList());
        printResult(
                JsonObject.of("removed", prefixes),
                PlainText.escape("the rule for " + String.join(", ", prefixes) + " is removed"));
    }

    final Stored stored() {
        try (BlockingEtcdClient calls = etcdClient()) {
            return Stored.read(calls);
        }
    }

    /** The voters keep a permission until they have withdrawn their keys. */
    private Stored change(List<String> prefixes, UnaryOperator<List<KeyRule>> change) {
        for (int attempt = 0; attempt < ATTEMPTS; attempt++) {
            Stored before = stored();
            List<KeyRule> rules = change.apply(before.rules());
            String value = parse("", () -> KeyRule.encode(rules));
            grantVoters(
                    prefixes,
                    Stream.concat(before.rules().stream(), rules.stream()).toList());
            ByteString key = ByteString.copyFromUtf8(KeyRule.KEY);
            TxnRequest write = TxnParts.when(
                            TxnParts.modifiedAt(key, before.revision()),
                            TxnParts.put(key, ByteString.copyFromUtf8(value), 0))
                    .build();
            TxnResponse written = send(EtcdMethod.TXN, write, TxnResponse.parser());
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
            granted = permissionsOf(TokenFormats.VOTER_USER);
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
                addRole(TokenFormats.VOTER_USER, List.of(needed));
            } else if (needed == null
                    && (granted.contains(Roles.readable(prefix)) || granted.contains(Roles.writable(prefix)))) {
                revoke(TokenFormats.VOTER_USER, Roles.readable(prefix));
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
        try (BlockingEtcdClient calls = etcdClient()) {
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

    /** Prints some rules, with the number of the keys below each and with what does not work. */
    final void print(Stored stored, Predicate<KeyRule> shown) {
        Table table = new Table("PREFIX", "FORMAT", "SERVICES", "CHECK", "KEYS", "SKIPPED");
        JsonArray rules = new JsonArray();
        StringBuilder notes = new StringBuilder();
        try (BlockingEtcdClient calls = etcdClient()) {
            for (KeyRule rule : stored.rules().stream().filter(shown).toList()) {
                RangeRequest count = KeyRange.prefix(ByteString.copyFromUtf8(rule.prefix()))
                        .request()
                        .setCountOnly(true)
                        .build();
                RangeResponse counted =
                        calls.callUnless(EtcdError.PERMISSION_DENIED, EtcdMethod.RANGE, count, RangeResponse.parser());
                Long keys = counted == null ? null : counted.getCount();
                JsonReader skipped = stored.report().child("skipped").child(rule.place());
                String problem = stored.report().child("problems").text(rule.place());
                String services =
                        rule.isOpen() ? "(each directory)" : rule.service() + String.join(",", rule.services());
                int skips = skipped.number("count");
                table.row(rule.prefix(), rule.format().text(), services, rule.check(), keys, skips == 0 ? null : skips);
                rules.add(AgentHttp.withoutNulls(rule.encode()
                        .put("keys", keys)
                        .put("skipped", skips == 0 ? null : skipped.source())
                        .put("problem", problem.isEmpty() ? null : problem)));
                notes(rule, problem, skipped).forEach(note -> notes.append('\n').append(PlainText.escape(note)));
            }
        }
        printResult(
                JsonObject.of("rules", rules),
                table.omitEmpty("CHECK", "SKIPPED").text() + notes);
        out().flush();
    }

    private static List<String> notes(KeyRule rule, String problem, JsonReader skipped) {
        List<String> notes = new ArrayList<>();
        if (!problem.isEmpty()) {
            notes.add(rule.prefix() + ": " + problem);
        }
        Map<String, String> reasons = skipped.textMap("reasons");
        reasons.forEach((key, reason) -> notes.add(key + " is skipped: " + reason));
        if (skipped.number("count") > reasons.size()) {
            notes.add(skipped.number("count") - reasons.size() + " more keys below " + rule.prefix() + " are skipped");
        }
        return notes;
    }
}
