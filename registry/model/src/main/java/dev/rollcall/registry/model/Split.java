package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.check;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.Collections;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Divides the traffic of a service among parts: the instances of each tag, and the rest. An instance with several of the tags
 * belongs to the part with the smallest share, and among equal shares to the first tag in the alphabet.
 *
 * @param percents the share of each tag; the instances without any of them get what remains of 100
 */
public record Split(Map<String, Integer> percents) {
    public static final Split NONE = new Split(Map.of());

    /** The part of the instances that have none of the tags. */
    public static final String REST = "";

    private static final int MAX_PARTS = 16;
    private static final int MAX_TAG_LENGTH = 255;

    public Split {
        check(percents.size() <= MAX_PARTS, "the split has %s tags: use at most " + MAX_PARTS, percents.size());
        Set<String> seen = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        percents.forEach((tag, percent) -> {
            boolean fits = !tag.isEmpty() && tag.length() <= MAX_TAG_LENGTH;
            check(fits, "a tag in a split has 1 to " + MAX_TAG_LENGTH + " characters");
            if (percent < 0 || percent > 100) {
                throw new InvalidServiceException(
                        "the share of " + Json.encode(tag) + " is " + percent + " %: use 0 to 100");
            }
            if (!seen.add(tag)) {
                throw new InvalidServiceException("the tag " + Json.encode(tag) + " is named twice: give it one share");
            }
        });
        check(sum(percents) <= 100, "the shares add up to %s %: use at most 100 together", sum(percents));
        percents = Collections.unmodifiableMap(new TreeMap<>(percents));
    }

    private static int sum(Map<String, Integer> percents) {
        return percents.values().stream().mapToInt(Integer::intValue).sum();
    }

    /** Reads an object such as <code>{"canary":10}</code>, or throws {@link InvalidServiceException}. */
    public static Split decode(JsonObject json) {
        Map<String, Integer> percents = new HashMap<>();
        json.forEach(part -> {
            if (!(part.getValue() instanceof Number percent) || percent.doubleValue() != percent.intValue()) {
                throw new InvalidServiceException("the share of " + Json.encode(JsonReader.shortened(part.getKey()))
                        + " has to be a whole number from 0 to 100");
            }
            percents.put(part.getKey(), percent.intValue());
        });
        return new Split(percents);
    }

    public JsonObject encode() {
        return new JsonObject(new TreeMap<>(percents));
    }

    public boolean isEmpty() {
        return percents.isEmpty();
    }

    /** Returns the tag whose share an instance takes part in, or {@link #REST}. */
    public String partOf(ServiceInstance instance) {
        return percents.entrySet().stream()
                .filter(part -> instance.hasTag(part.getKey()))
                .min(Map.Entry.<String, Integer>comparingByValue().thenComparing(Map.Entry.comparingByKey()))
                .map(Map.Entry::getKey)
                .orElse(REST);
    }

    /** Names a result of {@link #partOf} in a sentence. */
    public static String describe(String part) {
        return part.equals(REST) ? "instances without its tags" : "the tag " + part;
    }

    /** Returns the share of a result of {@link #partOf}. */
    public int percentOf(String part) {
        return percents.getOrDefault(part, 100 - sum(percents));
    }

    /** Returns the arguments of {@code rollcall split}, such as {@code canary=10}. */
    @Override
    public String toString() {
        return percents.entrySet().stream().map(Object::toString).collect(Collectors.joining(" "));
    }
}
