package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.checkCount;
import static dev.rollcall.registry.model.Validation.checkLength;

import java.util.List;
import java.util.Map;

/**
 * Limits that a service definition and an instance record share. They keep a record below 1 MiB, and its transaction below
 * the 1.5 MiB of etcd. Stored form: a stored record has to stay valid, so they can only be raised.
 */
final class ServiceLimits {
    static final int MAX_WEIGHT = 65_535;

    private static final int MAX_TAGS = 1_024;
    /** As in Consul. */
    private static final int MAX_META = 64;

    private static final int MAX_TEXT = 512;
    private static final int MAX_TAG_AND_META_CHARACTERS = 96 << 10;
    private static final int MAX_CHECK_BYTES = 256 << 10;
    private static final int MAX_DETAIL_CHARACTERS = 16 << 10;

    private ServiceLimits() {}

    static void require(
            String zone, int weight, List<String> tags, Map<String, String> meta, ServiceAttributes attributes) {
        checkLength("zone", zone, MAX_TEXT);
        if (weight < 1 || weight > MAX_WEIGHT) {
            throw new InvalidServiceException(
                    "weight " + weight + " is out of range: use 1 to 65535 (to stop traffic, drain the service)");
        }
        checkCount("tags", tags.size(), MAX_TAGS);
        checkCount("metadata pairs", meta.size(), MAX_META);
        if (!fitTogether(tags, meta)) {
            throw new InvalidServiceException("tags and metadata have " + characters(tags, meta)
                    + " characters: use at most " + MAX_TAG_AND_META_CHARACTERS + " together");
        }
        // The limit applies to the encoded text, which only long texts can bring near the limit.
        if (Footprint.of(attributes) > MAX_DETAIL_CHARACTERS / 2
                && AttributesJson.consulText(attributes).length() > MAX_DETAIL_CHARACTERS) {
            throw new InvalidServiceException(
                    "tagged addresses, weights and other attributes of the Consul API are too long: use at most "
                            + MAX_DETAIL_CHARACTERS + " characters");
        }
    }

    static boolean fitTogether(List<String> tags, Map<String, String> meta) {
        return tags.size() <= MAX_TAGS && characters(tags, meta) <= MAX_TAG_AND_META_CHARACTERS;
    }

    private static long characters(List<String> tags, Map<String, String> meta) {
        long characters = tags.stream().mapToLong(String::length).sum();
        for (Map.Entry<String, String> pair : meta.entrySet()) {
            characters += pair.getKey().length() + pair.getValue().length();
        }
        return characters;
    }

    /** Limits each pair of a definition as Consul does. Programs that write records themselves are bound only by the sum. */
    static void requireShortPairs(Map<String, String> meta) {
        meta.forEach((key, value) -> {
            checkLength("metadata key", key, MAX_TEXT);
            checkLength("metadata value of " + key, value, MAX_TEXT);
        });
    }

    /** Checks a definition. Each check leaves room for the id and the type that its record gets. */
    static void requireChecks(List<CheckDefinition> checks) {
        long bytes = 0;
        for (CheckDefinition check : checks) {
            bytes += Math.max(2L * DnsLabel.MAX_LENGTH, Footprint.inJson(check.id()))
                    + Footprint.inJson(check.name().isEmpty() ? check.target() : check.name())
                    + check.type().text().length();
        }
        requireChecks(checks.size(), bytes);
    }

    static void require(InstanceDetails details) {
        checkLength("reason", details.reason(), MAX_DETAIL_CHARACTERS);
        long bytes = details.checks().stream()
                .mapToLong(check ->
                        Footprint.inJson(check.id()) + Footprint.inJson(check.name()) + Footprint.inJson(check.type()))
                .sum();
        requireChecks(details.checks().size(), bytes);
    }

    private static void requireChecks(int count, long bytes) {
        checkCount("checks", count, ServiceDefinition.MAX_CHECKS);
        if (bytes > MAX_CHECK_BYTES) {
            throw new InvalidServiceException("the ids and names of the checks have " + bytes + " bytes: use at most "
                    + MAX_CHECK_BYTES + " together");
        }
    }
}
