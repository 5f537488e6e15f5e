package dev.rollcall.agent.cli.http;

import dev.rollcall.registry.model.JsonReader;
import java.util.ArrayList;
import java.util.List;

/** Explains what is wrong with a link, from the report of its importer. */
public final class LinkProblems {
    private LinkProblems() {}

    public static List<String> of(String site, JsonReader link) {
        List<String> problems = new ArrayList<>();
        if (!link.text("problem").isEmpty()) {
            problems.add(link.text("problem"));
        }
        if (link.longNumber("omitted") > 0) {
            problems.add("about " + link.longNumber("omitted") + " instances are left out at the limit of "
                    + link.longNumber("limitBytes")
                    + " bytes: copy fewer with --services, or give the voters more memory");
        }
        if (link.number("unreachable") > 0) {
            problems.add(link.number("unreachable")
                    + " instances at loopback addresses are left out: give them a WAN address");
        }
        if (!link.texts("slowed").isEmpty()) {
            problems.add("the copies of " + String.join(", ", link.texts("slowed"))
                    + " lag, because they change faster than this store may grow: find the instances that flap there");
        }
        return problems.stream().map(problem -> site + ": " + problem).toList();
    }
}
