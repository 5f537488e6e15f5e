package dev.rollcall.registry.model;

import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.util.Locale;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * One thing that an operator sets and no agent owns.
 *
 * @param name identifies it among those of its kind. For a rule it is the label of the service, or empty for the default failover
 * @param value in the complete form that the HTTP API has, so that equal settings have equal values; null if it is not set
 * @param owner the name under which it was applied; empty for none. Any other change ends the ownership
 */
public record Setting(Kind kind, String name, @Nullable JsonObject value, String owner) {
    private static final Pattern OWNER = Pattern.compile("([A-Za-z0-9][A-Za-z0-9@._/-]{0,62})?");

    /** In the order in which they are set. A split precedes the instances that it protects from a full share. */
    public enum Kind {
        LINK,
        GRANT,
        SPLIT,
        PROTECT,
        FAILOVER,
        EXTERNAL,
        KEYS;

        /** The name in requests and messages. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Whether it is one of the {@link ServiceRules}. */
        public boolean isRule() {
            return this == SPLIT || this == PROTECT || this == FAILOVER;
        }

        /** Throws {@link InvalidServiceException} for another text. */
        public static Kind parse(String text) {
            return Stream.of(values())
                    .filter(kind -> kind.text().equals(text))
                    .findFirst()
                    .orElseThrow(() -> new InvalidServiceException(
                            "the kind " + Json.encode(JsonReader.shortened(text)) + " is unknown"));
        }
    }

    public Setting {
        // Objects that were built and objects that were parsed have lists and numbers of different types.
        value = value == null ? null : new JsonObject(value.encode());
        owner = value == null ? "" : owner;
    }

    /** Returns its argument if it is empty or can name an owner, or throws {@link InvalidServiceException}. */
    public static String requireOwner(String owner) {
        Validation.check(
                OWNER.matcher(owner).matches(), "the name of an owner has up to 63 of letters, digits and @ . _ / -");
        return owner;
    }

    /** Returns the same setting while it is not set. */
    public Setting absent() {
        return new Setting(kind, name, null, "");
    }

    public Setting ownedBy(String newOwner) {
        return new Setting(kind, name, value, newOwner);
    }

    public boolean hasValueOf(Setting other) {
        return Objects.equals(value, other.value);
    }

    /** Returns what identifies it, such as {@code split web}. */
    public String title() {
        return kind == Kind.KEYS ? name : name.isEmpty() ? "default " + kind.text() : kind.text() + " " + name;
    }
}
