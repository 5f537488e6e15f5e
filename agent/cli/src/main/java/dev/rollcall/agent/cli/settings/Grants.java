package dev.rollcall.agent.cli.settings;

import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.storage.api.Role;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Map;
import java.util.Objects;

/** Converts between the roles of users, their settings, and the fields below {@code grants}. A setting is one role of one user. */
public final class Grants {
    static final String READ = "read";
    static final String SYNC = "sync";

    private static final Map<String, String> PREFIX_BY_FIELD = Map.of(
            "services",
            Roles.SERVICE,
            "rules",
            Roles.RULES,
            "keys",
            Roles.KEYS,
            "readKeys",
            Roles.READ_KEYS,
            "sites",
            Roles.SITE);

    private Grants() {}

    /** @param role needs its permissions only if it is that of a sync */
    public static Setting of(String user, Role role) {
        String name = role.getName().toStringUtf8();
        JsonObject value = JsonObject.of("user", user, "role", name);
        if (name.startsWith(Roles.SYNC)) {
            value.put("services", Roles.servicesOf(role));
        }
        return new Setting(Setting.Kind.GRANT, user + " " + name, value, "");
    }

    /** Throws {@link IllegalArgumentException} or {@link dev.rollcall.registry.model.InvalidServiceException}. */
    static Role role(String field, String item) {
        return switch (field) {
            case "services" -> item.equals("*") ? Roles.ofAllServices() : Roles.ofService(item);
            case "rules" -> Roles.ofRules(item);
            case "sites" -> Roles.ofSite(SiteDirectory.requireName(item));
            default -> Roles.ofKeys(requireKeys(item), field.equals("keys"));
        };
    }

    /** Returns its argument if a user can be granted the keys with this prefix, or throws {@link IllegalArgumentException}. */
    public static String requireKeys(String prefix) {
        if (!prefix.matches("(?s).*[!-~]")) {
            throw new IllegalArgumentException("the prefix has to end with a slash or another ASCII character");
        }
        if (KeyRule.isReserved(prefix) || "rollcall/".startsWith(prefix) || "rollcall-voters/".startsWith(prefix)) {
            throw new IllegalArgumentException("the prefix has Rollcall's own keys: use grant-service");
        }
        return prefix;
    }

    /** Returns the role of a setting's value, with its permissions. */
    public static Role role(JsonReader grant) {
        String name = grant.text("role");
        if (name.equals(Roles.READER)) {
            return Roles.ofReaders();
        }
        if (name.startsWith(Roles.SYNC)) {
            return Roles.ofSync(name.substring(Roles.SYNC.length()), grant.texts("services"));
        }
        Map.Entry<String, String> field = fieldOf(name);
        return role(field.getKey(), field.getValue());
    }

    /** Whether a file can have this role. Other tools can create one with a similar name. */
    public static boolean isKnown(Setting grant) {
        JsonReader value = new JsonReader(Objects.requireNonNull(grant.value()));
        try {
            return Roles.isGrant(value.text("role"))
                    && of(value.text("user"), role(value)).equals(grant);
        } catch (IllegalArgumentException | InvalidServiceException foreign) {
            return false;
        }
    }

    /** Adds the value of a setting to the fields of its user. */
    static void addTo(JsonObject fields, JsonReader grant) {
        String name = grant.text("role");
        if (name.equals(Roles.READER)) {
            fields.put(READ, true);
        } else if (name.startsWith(Roles.SYNC)) {
            SettingsText.child(fields, SYNC)
                    .put(name.substring(Roles.SYNC.length()), new JsonArray(grant.texts("services")));
        } else {
            Map.Entry<String, String> field = fieldOf(name);
            SettingsText.list(fields, field.getKey()).add(field.getValue());
        }
    }

    /** Returns the field that lists a role, with the item that stands for it. */
    private static Map.Entry<String, String> fieldOf(String role) {
        return PREFIX_BY_FIELD.entrySet().stream()
                .filter(field -> role.startsWith(field.getValue()))
                .map(field -> Map.entry(
                        field.getKey(), role.substring(field.getValue().length())))
                .findFirst()
                .orElseThrow();
    }
}
