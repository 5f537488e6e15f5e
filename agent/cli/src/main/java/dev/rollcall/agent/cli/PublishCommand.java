package dev.rollcall.agent.cli;

import dev.rollcall.registry.model.KeyFormat;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.Target;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "publish",
        description = {
            "Keeps etcd keys equal to the endpoints of a service, for the clients of a framework.",
            "The keys that programs write stay as they are. Without --format, the rules are shown. Changes need the role root."
        },
        footer = {
            "",
            "Example: rollcall publish orders --format go-zero --prefix orders.rpc/",
            "         rollcall publish orders --undo"
        })
final class PublishCommand extends KeyRuleCommand {
    @Parameters(
            arity = "0..1",
            paramLabel = "SERVICE",
            description = "name of the service, or a target such as orders:grpc")
    private @Nullable String target;

    @Option(
            names = "--prefix",
            paramLabel = "PREFIX",
            description =
                    "directory that the clients read (default: the one that the framework has for the name of the service)")
    private @Nullable String prefix;

    @Override
    public void run() {
        refuseIf(off && formatName != null, "--undo takes no --format");
        String text = target;
        if (text == null) {
            refuseIf(
                    off || formatName != null || prefix != null,
                    "name the service, as in rollcall publish orders --format go-zero");
            print(stored(), KeyRule::publishes);
            return;
        }
        parse("", () -> Target.candidates(text));
        String given = prefix;
        String directory = given == null ? "" : parse("--prefix: ", () -> KeyRule.directory(given));
        Predicate<KeyRule> meant =
                rule -> rule.publishes() && isOf(rule, text) && rule.prefix().startsWith(directory);
        if (off) {
            remove(meant);
        } else if (formatName == null && given == null) {
            print(stored(), meant);
        } else {
            KeyFormat format = format();
            set(parse("", () -> new KeyRule(true, directoryOf(directory, format, text), format, text, List.of(), "")));
        }
    }

    /** Appends the name of the service to the parent of all services, if a framework has one. */
    static String directoryOf(String given, KeyFormat format, String target) {
        String name = target.replaceFirst("[:@?].*", "");
        String root = format.root();
        if (given.isEmpty()) {
            return root + name + "/";
        }
        boolean isOwn = !format.hasParent()
                || KeyRule.nameOf(given).equalsIgnoreCase(name)
                || (!root.isEmpty() && given.startsWith(root) && !given.equals(root));
        return isOwn ? given : given + name + "/";
    }
}
