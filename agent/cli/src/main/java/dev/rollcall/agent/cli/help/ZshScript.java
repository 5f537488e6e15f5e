package dev.rollcall.agent.cli.help;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Generates the completion for zsh, with one function for each command. The script of picocli emulates bash: it shows no
 * descriptions, changes options of the shell, and cannot be loaded from {@code fpath}.
 */
final class ZshScript {
    private ZshScript() {}

    static String of(CommandSpec root) {
        StringBuilder script = new StringBuilder("#compdef rollcall\n");
        CommandTree.withDescendants(root).forEach(command -> script.append(function(command)));
        return script + """

                if [[ $funcstack[1] == _rollcall ]]; then _rollcall "$@"; else compdef _rollcall rollcall; fi
                """;
    }

    private static String function(CommandSpec command) {
        String name = "_" + command.qualifiedName("_");
        List<String> arguments = new ArrayList<>();
        for (OptionSpec option : CommandTree.options(command)) {
            for (String optionName : option.names()) {
                arguments.add(quote(option(option, optionName)));
            }
        }
        List<String> subcommands = CommandTree.subcommands(command).stream()
                .map(subcommand -> quote(subcommand.name() + ":" + CommandTree.summary(subcommand)))
                .toList();
        if (subcommands.isEmpty()) {
            arguments.add(quote(positional(command.positionalParameters())));
            return "\n" + name + "() {\n  _arguments -S \\\n    " + String.join(" \\\n    ", arguments) + "\n}\n";
        }
        return """

                %s() {
                  local curcontext=$curcontext state state_descr line
                  local -A opt_args
                  local -a subcommands=(
                    %s
                  )
                  _arguments -C \\
                    %s \\
                    '1: :->command' '*:: :->rest' && return
                  case $state in
                    command) _describe command subcommands ;;
                    rest) (( $+functions[%s_$words[1]] )) && %s_$words[1] ;;
                  esac
                }
                """.formatted(name, String.join("\n    ", subcommands), String.join(" \\\n    ", arguments), name, name);
    }

    /** Without the guard, the label of an argument would keep zsh from inserting an option. */
    private static String positional(List<? extends ArgSpec> arguments) {
        if (arguments.stream().anyMatch(CommandTree::isPath) || arguments.isEmpty()) {
            return "*: :_default";
        }
        return arguments.get(0).completionCandidates() == null
                ? "*: :_guard '^-*' argument"
                : "*" + value(arguments.get(0));
    }

    private static String option(OptionSpec option, String name) {
        String meaning = CommandTree.text(option.description()).replaceAll("[\\[\\]\\\\]", "\\\\$0");
        boolean needsValue = option.arity().min() > 0;
        String head = (option.isMultiValue() ? "*" : "") + name + (needsValue ? "=" : "");
        return head + "[" + meaning + "]" + (needsValue ? value(option) : "");
    }

    private static String value(ArgSpec argument) {
        Iterable<String> choices = argument.completionCandidates();
        String action =
                choices != null ? "(" + String.join(" ", choices) + ")" : CommandTree.isPath(argument) ? "_files" : " ";
        return ":" + argument.paramLabel().replace(":", "\\:") + ":" + action;
    }

    private static String quote(String word) {
        return "'" + word.replace("'", "'\\''") + "'";
    }
}
