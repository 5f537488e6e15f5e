package dev.rollcall.agent.cli;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.InvalidServiceException;
import java.io.PrintWriter;
import java.util.function.Supplier;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Base class of commands: their output and their usage errors. */
public abstract class BaseCommand {
    @Spec
    private CommandSpec spec = CommandSpec.create();

    protected final CommandSpec spec() {
        return spec;
    }

    protected final PrintWriter out() {
        return spec.commandLine().getOut();
    }

    protected final PrintWriter err() {
        return spec.commandLine().getErr();
    }

    /** Prints a line on standard error, so that the output can still be parsed. */
    final void report(String line) {
        err().println("rollcall: " + PlainText.escape(line));
    }

    /** Throws a usage error if the options are invalid. */
    protected final void refuseIf(boolean invalid, String message) {
        if (invalid) {
            throw usage(message);
        }
    }

    protected final void requireRange(String option, int value, int max) {
        requireRange(option, value, 1, max);
    }

    protected final void requireRange(String option, long value, long min, long max) {
        refuseIf(value < min || value > max, option + ": " + min + " to " + max + " expected, not " + value);
    }

    /** Returns the result of a parser of options. Its refusal is a usage error, whose message begins with the prefix. */
    protected final <T> T parse(String prefix, Supplier<T> parser) {
        try {
            return parser.get();
        } catch (IllegalArgumentException | InvalidServiceException e) {
            throw usage(prefix + e.getMessage());
        }
    }

    /** Creates a usage error. */
    protected final ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
