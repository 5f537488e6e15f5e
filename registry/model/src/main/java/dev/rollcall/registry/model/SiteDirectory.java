package dev.rollcall.registry.model;

import io.vertx.core.json.Json;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The name of this site, its links and its default rule. The keys lie among those of the instances, so they reach each agent
 * through the watch that it has anyway.
 *
 * @param configured the datacenter of this agent, which applies until the cluster has a name
 * @param name given by a voter or by command; empty for none
 * @param importers the elected agent of each link that has one
 * @param marked whether it has the {@link #IN_USE_KEY}, which outlasts the last link
 * @param users how many agents of this site use each service
 */
public record SiteDirectory(
        String configured,
        String name,
        ServiceRules defaults,
        Map<String, LinkState> links,
        Map<String, String> importers,
        boolean marked,
        ServiceUsers users) {
    public static final String DEFAULT_NAME = "dc1";
    /** The reserved name for this site and all others together. */
    public static final String ALL = "all";

    public static final int MAX_LINKS = 32;
    public static final String PREFIX = InstanceRecord.INSTANCES + ".";
    public static final String NAME_KEY = PREFIX + "name";
    public static final String DEFAULTS_KEY = PREFIX + "defaults";
    public static final String IN_USE_KEY = PREFIX + "sites";
    public static final String LINKS = PREFIX + "link.";
    public static final String IMPORTERS = PREFIX + "importer.";

    private static final Pattern NAME = Pattern.compile("[a-z0-9_-]{1,63}");

    /** The others have a meaning in DNS names. */
    private static final Set<String> RESERVED = Set.of(ALL, "service", "node", "addr", "port", "dc", "ns");

    /** Returns the directory of a cluster without sites. */
    public static SiteDirectory of(String configured) {
        return new SiteDirectory(configured, "", ServiceRules.NONE, Map.of(), Map.of(), false, ServiceUsers.UNKNOWN);
    }

    /** Returns the most frequent datacenter; empty for none. In a tie, the default loses. */
    public static String prevailing(Collection<String> datacenters) {
        Comparator<String> byCount = Comparator.comparing(one -> Collections.frequency(datacenters, one));
        Comparator<String> order = byCount.thenComparing(one -> !one.equals(DEFAULT_NAME));
        return datacenters.stream().distinct().sorted().max(order).orElse("");
    }

    /** Returns its argument if a site can have this name, or throws {@link InvalidServiceException}. */
    public static String requireName(String site) {
        Validation.check(!RESERVED.contains(site), "the name '%s' is reserved: name a single site, such as west", site);
        Validation.check(
                isName(site),
                "site name '%s' is not valid: use 1 to 63 of a-z, 0-9, '-' and '_'",
                JsonReader.shortened(site));
        return site;
    }

    /** Whether a text has the form of a site's name, which is that of a datacenter of Consul. */
    public static boolean isName(String text) {
        return NAME.matcher(text).matches();
    }

    /** Whether a site can have this name. */
    public static boolean isAllowedName(String text) {
        return isName(text) && !RESERVED.contains(text);
    }

    /** Returns the directory after the change of any key. The value is null for a deletion. */
    public SiteDirectory with(String key, @Nullable String value) {
        String label = value != null && isName(value) ? value : "";
        ServiceRules rules = defaults;
        if (key.equals(DEFAULTS_KEY)) {
            rules = value == null ? ServiceRules.NONE : ServiceRules.decode(value);
        }
        return new SiteDirectory(
                configured,
                key.equals(NAME_KEY) ? label : name,
                rules,
                key.startsWith(LINKS) ? with(links, key, value, LinkState::decode) : links,
                key.startsWith(IMPORTERS) ? with(importers, key, value, JsonReader::shortened) : importers,
                key.equals(IN_USE_KEY) ? value != null : marked,
                key.equals(ServiceUsers.KEY) ? ServiceUsers.decode(Objects.requireNonNullElse(value, "")) : users);
    }

    private static <T> Map<String, T> with(
            Map<String, T> old, String key, @Nullable String value, Function<String, T> decode) {
        String site = key.substring(key.indexOf('.', PREFIX.length()) + 1);
        Map<String, T> changed = new TreeMap<>(old);
        changed.remove(site);
        if (value != null && changed.size() < MAX_LINKS && isAllowedName(site)) {
            changed.put(site, decode.apply(value));
        }
        return Collections.unmodifiableMap(changed);
    }

    /** Whether the cluster has ever had a name or a link. */
    public boolean inUse() {
        return marked || !name.isEmpty() || !links.isEmpty();
    }

    /** Returns the name of this site. */
    public String own() {
        return name.isEmpty() ? configured : name;
    }

    /** Returns the site that local instances show; empty where nothing has given it a name. */
    public String shown() {
        return inUse() || !configured.equals(DEFAULT_NAME) ? own() : "";
    }

    /** Clients that ask for the default name keep working when the cluster gets another. */
    public boolean isOwn(String site) {
        boolean byDefault = site.equals(DEFAULT_NAME) && site.equals(configured);
        return (byDefault || site.equals(own())) && !links.containsKey(site);
    }

    /** Whether a lookup can name this site. */
    public boolean knows(String site) {
        return isOwn(site) || links.containsKey(site) || site.equals(ALL);
    }

    /** Returns this site, followed by the others. */
    public List<String> names() {
        return Stream.concat(Stream.of(own()), links.keySet().stream()).toList();
    }

    /** Returns the error for a site that is not known. */
    public String unknown(String site) {
        return "the site " + Json.encode(JsonReader.shortened(site)) + " is unknown: this cluster has "
                + String.join(", ", names()) + "; 'rollcall site add' links another";
    }

    /** Returns the rule that applies to a service with these rules. */
    public Failover failoverOf(ServiceRules rules) {
        Failover own = rules.failover();
        return own != null ? own : Objects.requireNonNullElse(defaults.failover(), Failover.OFF);
    }
}
