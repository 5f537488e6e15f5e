package dev.rollcall.agent.cli;

import dev.rollcall.registry.model.InvalidServiceException;
import java.util.List;
import picocli.CommandLine.Command;

@Command(
        name = "diff",
        description = {
            "Shows what rollcall apply would change, and the shares of traffic that would result.",
            "It needs only read permission. The exit code is 0 without a difference, 1 with one, and 2 for any error."
        },
        footer = {"", "Example: rollcall diff -f cluster/ --prune --owner platform"})
final class DiffCommand extends PlanCommand {
    /** A pipeline must not take a failure for drift. */
    @Override
    public Integer call() {
        try {
            return super.call();
        } catch (CommandException | InvalidServiceException e) {
            report(String.valueOf(e.getMessage()));
            return INVALID;
        }
    }

    @Override
    int handle(Found found) {
        found.plan().changes().forEach(this::printLine);
        printSummary(found, List.of("to add", "to change", "to remove", "to take over unchanged"));
        return found.plan().drift().isEmpty() ? 0 : 1;
    }
}
