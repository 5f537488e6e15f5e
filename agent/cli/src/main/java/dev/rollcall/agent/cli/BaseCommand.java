package dev.rollcall.agent.cli;

import java.io.PrintWriter;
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

    /** Throws a usage error if the options are invalid. */
    protected final void refuseIf(boolean invalid, String message) {
        if (invalid) {
            throw usage(message);
        }
    }

    /** Creates a usage error. */
    protected final ParameterException usage(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
