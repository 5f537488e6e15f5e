package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.cli.Commands;
import dev.rollcall.agent.cli.help.CommandTree;
import java.io.IOException;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine.Model.CommandSpec;

/** Generates the table of {@code commands.md} from the model that parses the commands. */
class CommandsManualTest {
    @Test
    void listsEachCommandWithItsOwnOptions() throws IOException {
        StringBuilder table = new StringBuilder("| Command | What it does | Options |\n|---|---|---|\n");
        addRows(Commands.model(Main::ownCommands), table);
        assertTrue(table.toString().contains("`kv get"), table::toString);
        GeneratedPage.check("commands.md", "commands", table.toString());
    }

    private static void addRows(CommandSpec parent, StringBuilder table) {
        List<CommandSpec> commands = CommandTree.subcommands(parent).stream()
                .filter(command -> !List.of("bench", "kubernetes").contains(command.name()))
                .sorted(Comparator.comparing(CommandSpec::name))
                .toList();
        for (CommandSpec command : commands) {
            if (command.subcommands().isEmpty() || command.userObject() instanceof Runnable) {
                table.append("| %s | %s | %s |\n"
                        .formatted(
                                GeneratedPage.code(synopsis(command)),
                                GeneratedPage.cell(
                                        CommandTree.text(command.usageMessage().description()[0])),
                                command.name().equals("agent") ? "see [Flags](flags.md)" : options(command)));
            }
            addRows(command, table);
        }
    }

    private static String synopsis(CommandSpec command) {
        String[] custom = command.usageMessage().customSynopsis();
        String arguments = command.positionalParameters().stream()
                .map(one -> one.arity().min() == 0 ? " [" + one.paramLabel() + "]" : " " + one.paramLabel())
                .collect(Collectors.joining());
        String line = custom.length > 0 ? custom[0] : command.qualifiedName() + arguments;
        return line.strip().replaceFirst("^rollcall ", "");
    }

    private static String options(CommandSpec command) {
        return CommandTree.options(command).stream()
                .filter(option -> !option.usageHelp())
                .flatMap(option -> Stream.of(option.names()))
                .filter(name -> name.startsWith("--") && !name.equals("--json"))
                .map(GeneratedPage::code)
                .collect(Collectors.joining(", "));
    }
}
