package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;

/**
 * Replaces a {@link Setting} that has been read. It can be repeated, and overwrites no change that was made since.
 *
 * @param to of the same kind and name
 */
public record SettingChange(Setting from, Setting to) {
    /** The setting has changed since it was read. */
    public static final class ConflictException extends RuntimeException {
        ConflictException() {
            super("it has changed since it was read: see 'rollcall diff', and apply again", null, false, false);
        }
    }

    /** Reads the result of {@link #encode}, or throws {@link InvalidServiceException}. */
    public static SettingChange decode(JsonReader json) {
        json.allowOnly(List.of("kind", "name", "from", "fromOwner", "to", "owner"));
        Setting.Kind kind = Setting.Kind.parse(json.text("kind"));
        String name = json.text("name");
        return new SettingChange(
                new Setting(kind, name, json.has("from") ? json.object("from") : null, json.text("fromOwner")),
                new Setting(
                        kind,
                        name,
                        json.has("to") ? json.object("to") : null,
                        Setting.requireOwner(json.text("owner"))));
    }

    public JsonObject encode() {
        JsonObject json =
                JsonObject.of("kind", to.kind().text(), "name", to.name(), "from", from.value(), "to", to.value());
        json.getMap().values().removeIf(Objects::isNull);
        AttributesJson.putText(json, "fromOwner", from.owner());
        AttributesJson.putText(json, "owner", to.owner());
        return json;
    }

    /** Whether only the owner changes. */
    public boolean keepsValue() {
        return from.hasValueOf(to);
    }

    /**
     * Whether the change has yet to be made.
     *
     * @throws ConflictException if the setting is neither as it was read nor as it should be
     */
    public boolean isDue(Setting current) {
        if (current.hasValueOf(to) && (to.owner().isEmpty() || to.owner().equals(current.owner()))) {
            return false;
        }
        if (!current.equals(from)) {
            throw new ConflictException();
        }
        return true;
    }
}
