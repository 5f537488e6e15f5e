package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Locale;

/**
 * What all agents know of the link to a site. Its importer writes it only when it changes.
 *
 * @param sinceMs when the copies were last current, in milliseconds since 1970; 0 while they are
 * @param problem why they are not current; empty if they are
 * @param incomplete the services of which instances are left out at the limit; {@link #ANY} if they are too many to name
 */
public record LinkState(Phase phase, long sinceMs, String problem, List<String> incomplete) {
    private static final String ANY = "*";
    public static final String NO_IMPORTER =
            "no agent imports the site: that needs a voter, room in the store, and the permissions of rollcall-voter";

    private static final int MAX_NAMED = 50;
    private static final int MAX_PROBLEM = 400;

    public enum Phase {
        /** The first copy is not complete. */
        CONNECTING,
        UP,
        /** The copies stay, and may be outdated. */
        LOST,
        /** The link has been lost for so long that the copies are removed. */
        EXPIRED;

        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public LinkState {
        problem = problem.substring(0, Math.min(problem.length(), MAX_PROBLEM));
        boolean named = incomplete.size() <= MAX_NAMED && incomplete.stream().allMatch(DnsLabel::isLegal);
        incomplete = named ? List.copyOf(incomplete) : List.of(ANY);
    }

    public static LinkState connecting(long nowMs) {
        return new LinkState(Phase.CONNECTING, nowMs, "", List.of());
    }

    /** An invalid value counts as a new link, until the importer replaces it. */
    public static LinkState decode(String value) {
        try {
            JsonReader json = new JsonReader(JsonInput.object("it", value));
            Phase phase = Phase.valueOf(json.text("state").toUpperCase(Locale.ROOT));
            return new LinkState(phase, json.longNumber("sinceMs"), json.text("problem"), json.texts("incomplete"));
        } catch (InvalidServiceException | IllegalArgumentException invalid) {
            return connecting(0);
        }
    }

    public JsonObject encode() {
        return JsonObject.of("state", phase.text(), "sinceMs", sinceMs, "problem", problem, "incomplete", incomplete);
    }

    /** Whether the site may have instances of a service that were never copied. */
    public boolean mayLack(String service) {
        return phase == Phase.CONNECTING || incomplete.contains(service) || incomplete.contains(ANY);
    }
}
