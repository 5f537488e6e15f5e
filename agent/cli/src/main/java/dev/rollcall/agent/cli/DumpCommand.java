package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.settings.FileSchema;
import dev.rollcall.agent.cli.settings.SettingsText;
import dev.rollcall.registry.model.Setting;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "dump",
        description = {
            "Prints the settings of the cluster as a file for diff and apply: rules, external services, keys, grants and links.",
            "The file is sorted, and has no secrets."
        },
        footer = {"", "Example: rollcall dump > cluster.yaml", "         rollcall dump --schema > cluster.schema.json"})
final class DumpCommand extends SettingsCommand {
    @Option(names = "--schema", description = "prints the JSON Schema of such files instead, for editors")
    private boolean schema;

    @Override
    int execute() {
        if (schema) {
            out().print(FileSchema.text());
            return 0;
        }
        ClusterSettings cluster = ClusterSettings.read(this, true, service -> false);
        List<Setting> own = cluster.all.stream()
                .filter(one -> !cluster.ofOthers.contains(one.absent()))
                .toList();
        out().print(json() ? SettingsText.json(own) : SettingsText.yaml(own));
        out().flush();
        cluster.ofOthers.stream()
                .filter(one -> one.kind() == Setting.Kind.EXTERNAL)
                .map(Setting::name)
                .sorted()
                .forEach(name -> report(name + " is left out: only Consul's API can register it as it is"));
        return 0;
    }
}
