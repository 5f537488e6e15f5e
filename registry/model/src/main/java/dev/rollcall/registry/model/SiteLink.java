package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * How to read another site. The addresses are stored with the secrets, so that no other user can have these sent elsewhere.
 *
 * @param join client URLs of the other site
 * @param services the labels of those to copy; none for all
 * @param expireAfter how long the copies outlast the link
 * @param secrets {@code token}, or {@code user} and {@code password}; {@code cacert}, {@code cert} and {@code key} in PEM. A
 *     link by invitation has {@code authorities} and {@code key} instead
 * @param forced whether the other cluster may have another name than the link
 */
public record SiteLink(
        List<String> join, List<String> services, Duration expireAfter, Map<String, String> secrets, boolean forced) {
    /** Only root and the voters can read below this prefix. */
    public static final String DEFINITIONS = "rollcall-voters/.sites/";
    /** The importer's reports on its progress. No agent watches them. */
    public static final String REPORTS = "rollcall/links/";

    /** The leader reads all keys of the voters, and takes at most 1 MiB. */
    private static final int MAX_CHARACTERS = 24 << 10;

    private static final int MAX_SERVICES = 1_000;
    private static final int DEFAULT_EXPIRY_SECONDS = 86_400;
    private static final int MIN_EXPIRY_SECONDS = 10;

    public SiteLink {
        Validation.check(!join.isEmpty(), "a link needs an address of the other site");
        Validation.check(expireAfter.toSeconds() >= MIN_EXPIRY_SECONDS, "copies stay for at least 10s");
        Validation.checkCount("services", services.size(), MAX_SERVICES);
        services.forEach(service -> DnsLabel.require("service name", service));
    }

    /** Reads the result of {@link #encode}, or throws {@link InvalidServiceException}. */
    public static SiteLink decode(String value) {
        return decode(new JsonReader(JsonInput.object("the link", value)));
    }

    /** Also reads the result of {@link #withoutSecrets}. */
    public static SiteLink decode(JsonReader json) {
        Duration expireAfter = Duration.ofSeconds(json.number("expireAfterSeconds", DEFAULT_EXPIRY_SECONDS));
        return new SiteLink(
                json.texts("join"), json.texts("services"), expireAfter, json.textMap("secrets"), json.flag("forced"));
    }

    public String encode() {
        String value = withoutSecrets().put("secrets", secrets).encode();
        Validation.checkLength("the link with its certificates and services", value, MAX_CHARACTERS);
        return value;
    }

    public JsonObject withoutSecrets() {
        JsonObject json =
                JsonObject.of("join", join, "services", services, "expireAfterSeconds", expireAfter.toSeconds());
        return forced ? json.put("forced", true) : json;
    }

    @Override
    public String toString() {
        return String.join(",", join);
    }
}
