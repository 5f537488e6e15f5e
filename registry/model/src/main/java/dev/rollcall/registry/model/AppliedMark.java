package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import org.jspecify.annotations.Nullable;

/**
 * Says who has applied a {@link Setting} whose stored form has no room for that: a grant, a link or a rule for keys. The history watches
 * these keys. The owner counts only while the setting has the marked value.
 *
 * @param reason empty for none
 */
public record AppliedMark(Setting setting, String user, String reason) {
    public static final String PREFIX = "rollcall/instances-applied/";

    /** The field in which any stored value has the reason of the change that has written it. */
    public static final String REASON = "appliedFor";

    private static final int MAX_REASON = 200;

    /** Returns the part of a reason that the history keeps. */
    public static String shortened(String reason) {
        String line = reason.strip().lines().findFirst().orElse("");
        return line.substring(
                0, line.offsetByCodePoints(0, Math.min(MAX_REASON, line.codePointCount(0, line.length()))));
    }

    public static String key(Setting setting) {
        return PREFIX + setting.kind().text() + "/" + setting.name();
    }

    public String encode() {
        return JsonObject.of("value", setting.value(), "owner", setting.owner(), "user", user, REASON, reason)
                .encode();
    }

    /** Returns null for any other key, and for an invalid value. */
    public static @Nullable AppliedMark decode(String key, String value) {
        String[] parts = key.startsWith(PREFIX) ? key.substring(PREFIX.length()).split("/", 2) : new String[0];
        try {
            Validation.check(parts.length == 2, "it is no mark");
            JsonReader json = new JsonReader(JsonInput.object("it", value));
            Setting setting = new Setting(
                    Setting.Kind.parse(parts[0]),
                    parts[1],
                    json.has("value") ? json.object("value") : null,
                    json.text("owner"));
            return new AppliedMark(setting, json.text("user"), json.text(REASON));
        } catch (InvalidServiceException invalid) {
            return null;
        }
    }
}
