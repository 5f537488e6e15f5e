package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "adopt",
        description = {
            "Lists the processes that register themselves with etcd keys as instances.",
            "An instance lives as long as its key. Without a prefix, the rules and their skipped keys are shown. Changes need the role root."
        },
        footer = {
            "",
            "Example: rollcall adopt --scan",
            "         rollcall adopt orders.rpc/ --format go-zero --as orders",
            "         rollcall adopt /microservices/ --format kratos"
        })
final class AdoptCommand extends KeyRuleCommand {
    private static final int SAMPLED_KEYS = 1_000;

    @Parameters(
            arity = "0..1",
            paramLabel = "PREFIX",
            description = "directory of one service, or the parent of such directories")
    private @Nullable String prefix;

    @Option(
            names = "--as",
            paramLabel = "NAME",
            description = "service of all keys below the prefix (default: the name of their directory)")
    private @Nullable String as;

    @Option(
            names = "--services",
            paramLabel = "NAME",
            split = Values.COMMA,
            splitSynopsisLabel = ",",
            description = "adopts only these directories below the prefix: names, or prefixes that end with *")
    private List<String> services = new ArrayList<>();

    @Option(
            names = "--check",
            paramLabel = "URL",
            description =
                    "health check of each instance, without a host: tcp, grpc, http:///health or http://:9000/health (default: none)")
    private String check = "";

    @Option(
            names = "--scan",
            description = "prints the commands for the prefixes that look like registries, and changes nothing")
    private boolean scan;

    @Override
    public void run() {
        boolean defines = formatName != null || as != null || !services.isEmpty() || !check.isEmpty();
        refuseIf((scan || off) && defines, "--scan and --undo take no --format, --as, --services or --check");
        refuseIf(scan && off, "use only one of --scan and --undo");
        refuseIf(as != null && !services.isEmpty(), "use only one of --as and --services");
        refuseIf(as != null && !Labels.isName(as), "--as takes a name of letters, digits and _ . : @ -");
        String given = prefix;
        if (scan) {
            scan(given == null ? "" : given);
        } else if (given == null) {
            refuseIf(defines || off, "name the prefix, as in rollcall adopt orders.rpc/ --format go-zero");
            print(stored(), rule -> !rule.publishes());
        } else if (off) {
            String directory = parse("", () -> KeyRule.directory(given));
            remove(rule -> !rule.publishes() && rule.prefix().equals(directory));
        } else {
            adopt(parse("", () -> KeyRule.directory(given)), format());
        }
    }

    private void adopt(String directory, KeyFormat format) {
        // An invalid option is refused before the store is asked.
        parse("", () -> new KeyRule(false, directory, format, "", services, check));
        Set<String> below = directoriesBelow(directory);
        boolean isParent = !services.isEmpty() || isParent(directory, format, below);
        String service = as != null ? as : isParent ? "" : KeyRule.nameOf(directory);
        set(parse("", () -> new KeyRule(false, directory, format, service, services, check)));
        if (!service.isEmpty() && below.size() > 1) {
            report("the keys of " + below.size() + " directories are all instances of " + service
                    + ": for a service for each directory, use --services '*'");
        } else if (below.isEmpty()) {
            report("there is no key below " + directory + " yet");
        }
    }

    /** Without keys, the format tells. */
    private static boolean isParent(String directory, KeyFormat format, Set<String> below) {
        if (!below.isEmpty()) {
            return format.hasParent()
                    ? !below.equals(Set.of("")) && !isBelowRoot(directory, format)
                    : !below.contains("");
        }
        return format.hasParent() && !isBelowRoot(directory, format);
    }

    private static boolean isBelowRoot(String directory, KeyFormat format) {
        String root = format.root();
        return !root.isEmpty() && directory.startsWith(root) && !directory.equals(root);
    }

    /** Returns the first segments below a prefix, and an empty text for the keys that are in no directory. */
    private Set<String> directoriesBelow(String directory) {
        RangeRequest request = KeyRange.prefix(ByteString.copyFromUtf8(directory))
                .request()
                .setKeysOnly(true)
                .setLimit(SAMPLED_KEYS)
                .build();
        return send(EtcdMethod.RANGE, request, RangeResponse.parser()).getKvsList().stream()
                .map(pair -> pair.getKey().toStringUtf8().substring(directory.length()))
                .map(rest -> rest.substring(0, Math.max(0, rest.indexOf('/'))))
                .collect(Collectors.toSet());
    }

    private void scan(String below) {
        List<RegistryScan.Found> found;
        try (BlockingEtcdClient calls = etcdClient()) {
            found = RegistryScan.of(
                    calls, below, KeyRuleStore.Stored.read(calls).rules());
        }
        List<JsonObject> rows = found.stream().map(RegistryScan.Found::toJson).toList();
        if (json() || !found.isEmpty()) {
            printResult(
                    JsonObject.of("found", rows),
                    found.stream().map(RegistryScan.Found::line).collect(Collectors.joining("\n")));
        } else {
            report("no further prefix looks like a registry");
        }
    }
}
