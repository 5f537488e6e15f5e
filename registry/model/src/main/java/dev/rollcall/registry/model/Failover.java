package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Set;

/**
 * When a service takes the endpoints of other sites.
 *
 * @param to the sites in the order of preference; none exempts a service from the default rule
 * @param below sites are added while the service has fewer endpoints
 * @param returnAfter how long a site stays in the list after it was last needed
 * @param tags the subsets that fail over too, each by its own number of endpoints; they become lower case
 */
public record Failover(List<String> to, int below, Duration returnAfter, List<String> tags) {
    public static final Failover OFF = new Failover(List.of(), 1, Duration.ofSeconds(30), List.of());

    public static final List<String> FIELDS = List.of("to", "below", "returnAfterSeconds", "tags");

    private static final int MAX_BELOW = 100_000;
    private static final int MAX_TAGS = 16;
    private static final int MAX_TAG_LENGTH = 255;
    private static final long MAX_RETURN_SECONDS = 86_400;

    public Failover {
        to = List.copyOf(to);
        tags = tags.stream().map(tag -> tag.toLowerCase(Locale.ROOT)).distinct().toList();
        to.forEach(SiteDirectory::requireName);
        Validation.checkCount("sites", to.size(), SiteDirectory.MAX_LINKS);
        Validation.check(Set.copyOf(to).size() == to.size(), "a site is named twice: give each one place");
        Validation.checkRange("below", below, MAX_BELOW);
        Validation.checkCount("tags", tags.size(), MAX_TAGS);
        tags.forEach(tag -> Validation.checkLength("a tag", tag, MAX_TAG_LENGTH));
        Validation.check(!tags.contains("") && !tags.contains("*"), "name each tag that may fail over");
        boolean inRange = !returnAfter.isNegative() && returnAfter.toSeconds() <= MAX_RETURN_SECONDS;
        Validation.check(inRange && returnAfter.toNanosPart() == 0, "the delay takes whole seconds, up to 24h");
    }

    /** Reads the result of {@link #encode}, or throws {@link InvalidServiceException}. */
    public static Failover decode(JsonReader json) {
        long seconds = json.number("returnAfterSeconds", OFF.returnAfter.toSeconds(), 0, MAX_RETURN_SECONDS);
        List<String> sites = json.require("to").texts("to");
        return new Failover(sites, json.number("below", 1), Duration.ofSeconds(seconds), json.texts("tags"));
    }

    public JsonObject encode() {
        return JsonObject.of("to", to, "below", below, "returnAfterSeconds", returnAfter.toSeconds(), "tags", tags);
    }

    /** Returns the options of {@code rollcall failover}. */
    @Override
    public String toString() {
        String when = " --below " + below + " --return-after " + returnAfter.toSeconds() + "s";
        String subsets = tags.isEmpty() ? "" : " --tags " + String.join(",", tags);
        return to.isEmpty() ? "--off" : "--to " + String.join(",", to) + when + subsets;
    }
}
