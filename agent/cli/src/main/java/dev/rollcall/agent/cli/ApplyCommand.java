package dev.rollcall.agent.cli;

import dev.rollcall.registry.model.AppliedMark;
import dev.rollcall.registry.model.SettingChange;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "apply",
        description = {
            "Makes the settings of the cluster equal to those of files, such as those of rollcall dump.",
            "It checks all files first. It can be repeated, and overwrites no change that was made since it read."
        },
        footer = {"", "Example: rollcall apply -f cluster/ --prune --owner platform --reason \"$COMMIT\""})
final class ApplyCommand extends PlanCommand {
    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "for the history, which keeps 200 characters of its first line")
    private String reason = "";

    @Override
    int handle(Found found) {
        List<SettingChange> changes = found.plan().changes();
        SettingsWriter writer = new SettingsWriter(this, AppliedMark.shortened(reason));
        try {
            writer.rehearse(changes);
        } catch (CommandException e) {
            throw placed(found, e, "nothing is changed");
        }
        try {
            writer.write(changes, this::printLine);
        } catch (CommandException e) {
            throw placed(found, e, "some changes may have been made: 'rollcall diff' shows the rest");
        } finally {
            out().flush();
            lines.stream().filter(line -> line.contains(" is created")).forEach(this::report);
        }
        printSummary(found, List.of("added", "changed", "removed", "taken over unchanged"));
        return 0;
    }

    private static CommandException placed(Found found, CommandException failure, String outcome) {
        String line = failure.line();
        String place =
                placeOf(found.declared(), title -> line.startsWith(title + ": ") || line.contains(": " + title + ": "));
        return new CommandException(place + line + "; " + outcome);
    }
}
