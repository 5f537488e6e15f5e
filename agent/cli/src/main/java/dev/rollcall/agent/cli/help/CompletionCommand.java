package dev.rollcall.agent.cli.help;

import java.io.File;
import picocli.AutoComplete;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** Prints a completion script. */
@Command(
        name = "completion",
        description = "Prints the script that completes commands and options in a shell.",
        footer = {
            "",
            "Example: source <(rollcall completion bash)",
            "         rollcall completion zsh > ~/.zfunc/_rollcall"
        })
public final class CompletionCommand implements Runnable {
    enum Shell {
        bash,
        zsh
    }

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Parameters(paramLabel = "SHELL", description = "bash or zsh")
    private Shell shell = Shell.bash;

    @Override
    public void run() {
        CommandSpec root = spec.root();
        // The word "agent" is optional before a flag.
        CommandTree.subcommands(root).stream()
                .filter(command -> command.name().equals("agent"))
                .flatMap(agent -> agent.options().stream())
                .filter(flag -> !flag.usageHelp())
                .forEach(flag -> root.addOption(OptionSpec.builder(flag).build()));
        String script = shell == Shell.bash ? bash(root) : zsh(bash(root));
        spec.commandLine().getOut().print(script);
    }

    /** zsh runs the script for bash, without its changes to the aliases of the user. The last line serves a file in {@code fpath}. */
    private static String zsh(String bash) {
        return "#compdef rollcall\n"
                + bash.replace("  setopt COMPLETE_ALIASES\n", "").replace("  alias compopt=complete\n", "")
                + "[[ $funcstack[1] != _rollcall ]] || _bash_complete -F _complete_rollcall -o default\n";
    }

    /** picocli completes file names only for options of a file type. */
    private static String bash(CommandSpec root) {
        for (CommandSpec command : CommandTree.withDescendants(root).toList()) {
            for (OptionSpec option : CommandTree.options(command)) {
                if (CommandTree.isPath(option)) {
                    command.remove(option);
                    command.addOption(OptionSpec.builder(option.names())
                            .paramLabel(option.paramLabel())
                            .type(File.class)
                            .build());
                }
            }
        }
        return AutoComplete.bash(root.name(), root.commandLine());
    }
}
