package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.SiteDirectory;
import picocli.CommandLine.Option;

/** The {@code --filter} and {@code --site} options of commands that list instances. */
final class FilterOption {
    @Option(
            names = "--filter",
            paramLabel = "EXPRESSION",
            description = "only instances that match, e.g. zone == \"eu-1\" and tags contains \"blue\"")
    private String expression = "";

    @Option(names = "--site", paramLabel = "SITE", description = "the instances of a linked site, or only this site's")
    String site = "";

    /** Adds the options to a request path. Checks the site, because a cluster without a name would ignore it. */
    String addTo(AgentHttp http, String path) {
        if (!site.isBlank() && !site.equalsIgnoreCase(SiteDirectory.ALL)) {
            JsonReader sites = http.get("/v1/sites", "links");
            if (sites.children("links").isEmpty() && !sites.text("site").equalsIgnoreCase(site)) {
                throw new CommandException("the site '" + site + "' is unknown: 'rollcall site add' links it");
            }
        }
        return add(add(path, "filter=", expression), "site=", site);
    }

    private static String add(String path, String parameter, String value) {
        return value.isBlank() ? path : path + (path.contains("?") ? "&" : "?") + parameter + HttpCall.escape(value);
    }

    boolean isGiven() {
        return !expression.isBlank();
    }
}
