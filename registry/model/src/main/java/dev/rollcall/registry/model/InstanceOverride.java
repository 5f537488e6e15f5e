package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.checkLength;

import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What operators have set for an instance in place of its definition. The part {@link Part#DRAIN} is its maintenance mode.
 *
 * @param parts those that are set; each ends by itself
 * @param weight 0 unless {@link Part#WEIGHT} is set
 * @param tags empty unless {@link Part#TAGS} is set
 */
public record InstanceOverride(Map<Part, Origin> parts, int weight, List<String> tags) {
    public static final InstanceOverride NONE = new InstanceOverride(Map.of(), 0, List.of());

    public static final int MAX_REASON = 1_024;

    private static final int MAX_TAG_CHARACTERS = 16 << 10;

    /** What can be set. */
    public enum Part {
        DRAIN,
        WEIGHT,
        TAGS;

        /** The name in JSON. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /**
     * Who has set a part, why, and for how long.
     *
     * @param user empty without authentication
     * @param agent the agent that has received the request
     * @param until null if the part lasts as long as the instance
     */
    public record Origin(
            String reason,
            String user,
            String agent,
            Instant since,
            @Nullable Instant until) {
        public Origin {
            requireReason(reason);
            user = InstanceUsers.truncated(user);
            agent = InstanceUsers.truncated(agent);
        }

        private JsonObject encode() {
            JsonObject json = JsonObject.of("reason", reason, "user", user, "agent", agent, "since", since.toString());
            return until == null ? json : json.put("until", until.toString());
        }
    }

    public InstanceOverride {
        parts = Map.copyOf(parts);
        weight = parts.containsKey(Part.WEIGHT) ? weight : 0;
        tags = parts.containsKey(Part.TAGS) ? List.copyOf(tags) : List.of();
        ServiceLimits.require("", parts.containsKey(Part.WEIGHT) ? weight : 1, tags, Map.of(), ServiceAttributes.NONE);
        if (tags.contains("") || tags.stream().mapToLong(String::length).sum() > MAX_TAG_CHARACTERS) {
            throw new InvalidServiceException(
                    "tags must not be empty, and have at most " + MAX_TAG_CHARACTERS + " characters together");
        }
    }

    /** @throws InvalidServiceException if a reason is too long */
    public static void requireReason(String reason) {
        checkLength("the reason", reason, MAX_REASON);
    }

    /** Returns the maintenance mode alone. */
    public static InstanceOverride drain(Origin origin) {
        return new InstanceOverride(Map.of(Part.DRAIN, origin), 0, List.of());
    }

    public boolean isEmpty() {
        return parts.isEmpty();
    }

    /** Returns the reason of the maintenance mode; null if it is off. */
    public @Nullable String maintenance() {
        Origin drain = parts.get(Part.DRAIN);
        return drain == null ? null : drain.reason();
    }

    /** Returns these parts without the ended ones, and with those of {@code set}. */
    public InstanceOverride change(InstanceOverride set, Set<Part> ended) {
        Map<Part, Origin> merged = new HashMap<>(parts);
        merged.keySet().removeAll(ended);
        merged.putAll(set.parts);
        int newWeight = set.parts.containsKey(Part.WEIGHT) ? set.weight : weight;
        List<String> newTags = set.parts.containsKey(Part.TAGS) ? set.tags : tags;
        return merged.isEmpty() ? NONE : new InstanceOverride(merged, newWeight, newTags);
    }

    /** Returns the parts that have not ended at a time. */
    public InstanceOverride at(Instant now) {
        Set<Part> ended = new HashSet<>();
        parts.forEach((part, origin) -> {
            if (origin.until() != null && !origin.until().isAfter(now)) {
                ended.add(part);
            }
        });
        return ended.isEmpty() ? this : change(NONE, ended);
    }

    /** Returns when the next part ends. */
    public Optional<Instant> nextEnd() {
        Stream<Instant> ends = parts.values().stream().flatMap(origin -> Stream.ofNullable(origin.until()));
        return ends.min(Comparator.naturalOrder());
    }

    /** Returns the origin of the drain, else that of the last change. There must be a part. */
    public Origin leading() {
        Origin drain = parts.get(Part.DRAIN);
        return drain != null
                ? drain
                : Collections.max(new TreeMap<>(parts).values(), Comparator.comparing(Origin::since));
    }

    /** Returns an instance with this override, its weight and its tags. The status and the {@link CheckTags} stay. */
    public ServiceInstance applyTo(ServiceInstance own) {
        ServiceAttributes attributes = own.details().attributes();
        StatusWeights weights = attributes.weights();
        if (weight != 0 && weights != null) {
            attributes = attributes.withWeights(weights.overriddenBy(weight));
        }
        List<String> all = CheckTags.merged(tags, attributes.checkTags(), own::hasTag);
        return own.toBuilder()
                // No agent would accept a record above the limit.
                .tags(parts.containsKey(Part.TAGS) && ServiceLimits.fitTogether(all, own.meta()) ? all : own.tags())
                .weight(weight == 0 ? own.weight() : weight)
                .details(own.details().withAttributes(attributes).withOverride(this))
                .build();
    }

    /** Encodes an override that is not empty. The fields of its {@link #leading} origin are repeated for displays. */
    public JsonObject encode() {
        JsonObject json = JsonObject.of(Part.DRAIN.text(), parts.containsKey(Part.DRAIN));
        if (parts.containsKey(Part.WEIGHT)) {
            json.put(Part.WEIGHT.text(), weight);
        }
        if (parts.containsKey(Part.TAGS)) {
            json.put(Part.TAGS.text(), new JsonArray(tags));
        }
        JsonObject origins = new JsonObject();
        new TreeMap<>(parts).forEach((part, origin) -> origins.put(part.text(), origin.encode()));
        return json.mergeIn(leading().encode()).put("parts", origins);
    }

    /**
     * Decodes the result of {@link #encode}, or an empty object.
     *
     * @throws InvalidServiceException if a field is invalid
     */
    public static InstanceOverride decode(JsonObject json) {
        return new RecordDecoder(json).override();
    }
}
