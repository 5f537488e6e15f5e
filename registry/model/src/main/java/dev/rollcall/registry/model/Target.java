package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.check;

import dev.rollcall.client.syntax.Labels;
import io.netty.handler.codec.http.QueryStringDecoder;
import io.netty.handler.codec.http.QueryStringEncoder;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What a client asks for: a service, and optionally a subset of its instances, a port and a site.
 *
 * <p>Its text is {@code [TAG.]...SERVICE[@SITE][:PORT][?tag=..&zone=..&meta=KEY=VALUE&port=..&site=..]}. Where a host
 * name is required, {@code .service.SITE} stands for {@code @SITE}. A registered name can look the same, so
 * a text has several {@link #candidates}.
 *
 * @param service the label
 * @param tags an instance needs all of them
 * @param zones an instance has to be in one of them, if there are any
 * @param meta an instance needs all of them: {@code KEY=VALUE}, or a key with any value
 * @param port the name or the number of a port; empty for the default port
 * @param site empty for this site, and for those that its rule of failover adds
 */
public record Target(
        String service, List<String> tags, List<String> zones, List<String> meta, String port, String site) {
    public static final List<String> PARAMETERS = List.of("tag", "zone", "meta", "port", "site");

    /** Each tag in front of a name is one more service to look up. */
    public static final int MAX_LEADING_TAGS = 4;

    private static final int MAX_CONDITIONS = 64;
    private static final Pattern HTTP2_PORT = Pattern.compile("(grpc|http2|h2c)(-.*)?");
    private static final Pattern NUMBER = Pattern.compile("\\d{1,9}");
    private static final Pattern QUERY = Pattern.compile("\\?\\w+=");
    private static final Pattern PORT = Pattern.compile(":([A-Za-z][\\w-]*)$");

    private static final Pattern SITE = Pattern.compile("(?i)(?:@|\\.service\\.)([a-z0-9_-]{1,63})(:[\\w-]+)?$");
    private static final Pattern SUBSET_FIELD = Pattern.compile("(?i)tag|meta|zone");

    public Target {
        boolean few = tags.size() + zones.size() + meta.size() <= MAX_CONDITIONS;
        check(few, "too many conditions: select by at most " + MAX_CONDITIONS + " tags, zones and metadata");
        tags = List.copyOf(tags);
        zones = List.copyOf(zones);
        meta = List.copyOf(meta);
        port = port.toLowerCase(Locale.ROOT);
        site = site.toLowerCase(Locale.ROOT);
    }

    public Target(String service, List<String> tags, List<String> zones, List<String> meta, String port) {
        this(service, tags, zones, meta, port, "");
    }

    /** Returns the same target at a site. */
    public Target at(String name) {
        return new Target(service, tags, zones, meta, port, only("sites", site, List.of(name)));
    }

    /** Whether a filter expression may select a subset, which must not fail over. */
    public static boolean selectsSubset(String filter) {
        return !filter.isEmpty() && SUBSET_FIELD.matcher(filter).find();
    }

    /** Returns the target for all instances of a service, by its registered name or its label. */
    public static Target of(String name) {
        return new Target(Labels.of(name), List.of(), List.of(), List.of(), "");
    }

    /**
     * Returns the meanings of a text, with the longest name first. The first one whose service has instances applies.
     *
     * @throws InvalidServiceException if its parameters are invalid
     */
    public static List<Target> candidates(String text) {
        Target literal = of(text);
        if (literal.service.equals(text)) {
            return List.of(literal);
        }
        Matcher query = QUERY.matcher(text);
        List<Target> candidates = new ArrayList<>(List.of(literal));
        if (query.find()) {
            Map<String, List<String>> parameters = parameters(text.substring(query.start()));
            candidates(text.substring(0, query.start()))
                    .forEach(one -> candidates.add(one.with(name -> parameters.getOrDefault(name, List.of()))));
            return List.copyOf(candidates);
        }
        Matcher site = SITE.matcher(text);
        if (site.find() && site.start() > 0) {
            String rest = text.substring(0, site.start()) + Objects.toString(site.group(2), "");
            candidates.add(of(rest).at(site.group(1)));
            subsets(rest).forEach(one -> candidates.add(one.at(site.group(1))));
        } else {
            candidates.addAll(subsets(text));
        }
        return List.copyOf(candidates);
    }

    /** Whether a text names a site, unless it is a registered name. */
    public static boolean namesSite(String text) {
        return candidates(text).stream().anyMatch(one -> !one.site.isEmpty());
    }

    private static List<Target> subsets(String text) {
        List<Target> candidates = new ArrayList<>();
        Matcher port = PORT.matcher(text);
        addTagged(candidates, text, "", 1);
        if (port.find() && port.start() > 0) {
            addTagged(candidates, text.substring(0, port.start()), port.group(1), 0);
        }
        return candidates;
    }

    private static void addTagged(List<Target> candidates, String name, String port, int minTags) {
        List<String> parts = List.of(name.split("\\.", MAX_LEADING_TAGS + 1));
        for (int tags = minTags; tags < parts.size() && !parts.contains(""); tags++) {
            String service = Labels.of(String.join(".", parts.subList(tags, parts.size())));
            candidates.add(new Target(service, parts.subList(0, tags), List.of(), List.of(), port));
        }
    }

    private static Map<String, List<String>> parameters(String query) {
        try {
            Map<String, List<String>> parameters = new QueryStringDecoder(query).parameters();
            new JsonReader(new JsonObject(new HashMap<>(parameters))).allowOnly(PARAMETERS);
            return parameters;
        } catch (IllegalArgumentException malformed) {
            throw new InvalidServiceException("the target has an invalid escape sequence: write % as %25");
        }
    }

    /**
     * Adds conditions. An empty value is none, because forms and generated clients send one for a parameter that is not
     * set. Beside a named zone, it adds the instances without a zone.
     *
     * @param values returns the values of each of the {@link #PARAMETERS}
     * @throws InvalidServiceException if there are too many, or two ports or sites
     */
    public Target with(Function<String, List<String>> values) {
        List<String> allZones = both(zones, values.apply("zone"));
        return new Target(
                service,
                both(tags, given(values.apply("tag"))),
                given(allZones).isEmpty() ? List.of() : allZones,
                both(meta, given(values.apply("meta"))),
                only("ports", port, given(values.apply("port"))),
                only("sites", site, given(values.apply("site"))));
    }

    private static List<String> given(List<String> values) {
        return values.contains("")
                ? values.stream().filter(value -> !value.isEmpty()).toList()
                : values;
    }

    private static String only(String what, String first, List<String> others) {
        String chosen = first;
        for (String name : others) {
            check(chosen.isEmpty() || chosen.equalsIgnoreCase(name), "the target names two %s: choose one", what);
            chosen = name;
        }
        return chosen;
    }

    private static List<String> both(List<String> first, List<String> second) {
        return first.isEmpty()
                ? second
                : Stream.concat(first.stream(), second.stream()).toList();
    }

    /** Whether the name of a port says that it needs HTTP/2. */
    public static boolean namesHttp2(String port) {
        return HTTP2_PORT.matcher(port).matches();
    }

    /** Whether it stands for all instances of its site, at their default port. */
    public boolean isWhole() {
        return tags.isEmpty() && zones.isEmpty() && meta.isEmpty() && port.isEmpty();
    }

    /** Whether no rule can make it fail over. */
    public boolean staysAtItsSite() {
        return !site.isEmpty() || !zones.isEmpty() || !meta.isEmpty();
    }

    /** Returns the matching instances in any status, each with the chosen port as its {@link ServiceInstance#port}. */
    public List<ServiceInstance> select(List<ServiceInstance> instances) {
        return instances.stream().filter(this::matches).map(this::atPort).toList();
    }

    /** Whether an instance matches, or will when its checks set their tags. */
    public boolean maySelect(ServiceInstance instance) {
        List<String> ofChecks = instance.details().attributes().checkTags();
        return matches(instance)
                || tags.stream().anyMatch(tag -> ofChecks.stream().anyMatch(tag::equalsIgnoreCase));
    }

    public boolean matches(ServiceInstance instance) {
        return isInSubset(instance) && (port.isEmpty() || portOf(instance) != null);
    }

    /** Whether an instance has the tags, the zone and the metadata, whatever its ports are. */
    public boolean isInSubset(ServiceInstance instance) {
        // The text v1.2.web cannot tell two tags from one with a dot.
        return (tags.stream().allMatch(instance::hasTag) || instance.hasTag(String.join(".", tags)))
                && (zones.isEmpty() || zones.contains(instance.zone()))
                && meta.stream().allMatch(pair -> hasMeta(instance, pair));
    }

    private static boolean hasMeta(ServiceInstance instance, String pair) {
        String[] parts = pair.split("=", 2);
        String value = instance.meta().get(parts[0]);
        return value != null && (parts.length == 1 || value.equals(parts[1]));
    }

    /** Whether the port of a target is a number. Names begin with a letter. */
    public static boolean isPortNumber(String port) {
        return !port.isEmpty()
                && Character.isDigit(port.charAt(0))
                && NUMBER.matcher(port).matches();
    }

    /** Returns the chosen port of an instance; null if it lacks that port, or none is chosen. */
    private @Nullable Integer portOf(ServiceInstance instance) {
        if (!isPortNumber(port)) {
            return instance.ports().get(port);
        }
        int number = Integer.parseInt(port);
        return instance.port() == number || instance.ports().containsValue(number) ? number : null;
    }

    private ServiceInstance atPort(ServiceInstance instance) {
        Integer number = portOf(instance);
        return number == null
                ? instance
                : instance.toBuilder().address(instance.address(), number).build();
    }

    /** Returns the label with all conditions as parameters. Different targets have different texts. */
    @Override
    public String toString() {
        if (isWhole() && site.isEmpty()) {
            return service;
        }
        QueryStringEncoder text = new QueryStringEncoder(service);
        tags.forEach(tag -> text.addParam("tag", tag));
        zones.forEach(zone -> text.addParam("zone", zone));
        meta.forEach(pair -> text.addParam("meta", pair));
        if (!port.isEmpty()) {
            text.addParam("port", port);
        }
        if (!site.isEmpty()) {
            text.addParam("site", site);
        }
        return text.toString();
    }
}
