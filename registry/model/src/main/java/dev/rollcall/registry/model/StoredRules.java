package dev.rollcall.registry.model;

import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The value of the key of {@link ServiceRules}. Beside the rules it has what no table needs: the owner of each, and what the history says of
 * the last change. Methods throw {@link InvalidServiceException}.
 *
 * @param service the label; empty for the default rule
 */
public record StoredRules(String service, ServiceRules rules, Map<String, String> owners) {
    /** In place of the kind of rule that has changed: only its owner has, which is no event. */
    public static final String OWNER_CHANGED = "owner";

    /** @param value null if there is no key */
    public static StoredRules decode(String service, @Nullable String value) {
        ServiceRules rules = value == null ? ServiceRules.NONE : ServiceRules.decode(value);
        if (value == null || !rules.problem().isEmpty()) {
            return new StoredRules(service, rules, Map.of());
        }
        Map<String, String> owners = new HashMap<>();
        if (new JsonObject(value).getValue("owners") instanceof JsonObject named) {
            named.forEach(one -> owners.put(one.getKey(), String.valueOf(one.getValue())));
        }
        return new StoredRules(service, rules, owners);
    }

    public static String key(String service) {
        return service.isEmpty() ? SiteDirectory.DEFAULTS_KEY : ServiceRules.key(service);
    }

    /** Returns a rule in its complete form, which has no value if the rule has no effect. */
    public static Setting complete(Setting given) {
        return decode(given.name(), null).with(given, "").get(given.kind());
    }

    public Setting get(Setting.Kind kind) {
        Failover failover = rules.failover();
        JsonObject value = switch (kind) {
            case SPLIT -> rules.split().isEmpty() ? null : rules.split().encode();
            case PROTECT -> rules.protectBelow() == 0 ? null : JsonObject.of("below", rules.protectBelow());
            case FAILOVER -> failover == null ? null : failover.encode();
            default -> throw new IllegalArgumentException(kind + " is no rule");
        };
        return new Setting(kind, service, value, owners.getOrDefault(kind.text(), ""));
    }

    /** Replaces one rule, and keeps the others. */
    public StoredRules with(Setting rule, String user) {
        JsonReader given = new JsonReader(Objects.requireNonNullElseGet(rule.value(), JsonObject::new));
        ServiceRules next = switch (rule.kind()) {
            case SPLIT -> rules.withSplit(Split.decode(given.source()), user);
            case PROTECT -> {
                given.allowOnly(List.of("below"));
                yield rules.withProtectBelow(given.number("below"), user);
            }
            case FAILOVER -> {
                given.allowOnly(Failover.FIELDS);
                yield rules.withFailover(rule.value() == null ? null : Failover.decode(given), user);
            }
            default -> throw new IllegalArgumentException(rule.kind() + " is no rule");
        };
        Map<String, String> named = new TreeMap<>(owners);
        named.put(rule.kind().text(), rule.owner());
        named.values().removeIf(String::isEmpty);
        return new StoredRules(service, next, named);
    }

    /**
     * @param changed tells the history which rule has changed
     * @param reason of the change; empty for none
     */
    public String encode(String changed, String reason) {
        JsonObject json = rules.encode().put("changed", changed);
        AttributesJson.putText(json, AppliedMark.REASON, reason);
        return (owners.isEmpty() ? json : json.put("owners", owners)).encode();
    }
}
