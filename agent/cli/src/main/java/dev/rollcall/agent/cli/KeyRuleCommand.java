package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.KeyRuleStore.Stored;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.Target;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Base class of the commands that change {@link KeyRule}s. */
abstract class KeyRuleCommand extends AuthCommand.Change implements Runnable {
    @Option(names = "--format", paramLabel = "FORMAT", description = "etcd-naming, go-zero, kratos, kitex or plain")
    @Nullable
    String formatName;

    @Option(
            names = {"--undo", "--off"},
            description = "removes the rule")
    boolean off;

    final KeyFormat format() {
        String name = formatName;
        if (name == null) {
            throw usage("--format is missing: use etcd-naming, go-zero, kratos, kitex or plain");
        }
        return parse("--format: ", () -> KeyFormat.parse(name));
    }

    /** Adds a rule, or replaces that with its prefix. */
    final void set(KeyRule rule) {
        Stored after = store().change(List.of(rule.prefix()), rules -> {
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
        store().change(
                        prefixes,
                        rules -> rules.stream().filter(unwanted.negate()).toList());
        printResult(
                JsonObject.of("removed", prefixes),
                PlainText.escape("the rule for " + String.join(", ", prefixes) + " is removed"));
    }

    final Stored stored() {
        return store().read();
    }

    private KeyRuleStore store() {
        return new KeyRuleStore(this);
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
