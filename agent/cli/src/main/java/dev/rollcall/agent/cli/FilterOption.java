package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpCall;
import picocli.CommandLine.Option;

/** The {@code --filter} option of commands that list instances. */
final class FilterOption {
    @Option(
            names = "--filter",
            paramLabel = "EXPRESSION",
            description = "only instances that match, e.g. zone == \"eu-1\" and tags contains \"blue\"")
    private String expression = "";

    /** Adds the filter to a request path. */
    String addTo(String path) {
        return isGiven() ? path + (path.contains("?") ? "&" : "?") + "filter=" + HttpCall.escape(expression) : path;
    }

    boolean isGiven() {
        return !expression.isBlank();
    }
}
