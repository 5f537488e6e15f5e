package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An instance in the form of Eureka's API, and its translation to and from an {@link ServiceInstance}. Immutable.
 *
 * <p>It has only known fields of the right types, because one other field makes Spring's client discard a whole list. The fields that differ
 * from what an instance implies are kept in its extension. Any client of the store can write that, so it is checked like a request.
 */
final class InstanceInfo {

    private static final List<String> TEXTS = List.of(
            "hostName",
            "ipAddr",
            "appGroupName",
            "homePageUrl",
            "statusPageUrl",
            "healthCheckUrl",
            "secureHealthCheckUrl",
            "vipAddress",
            "secureVipAddress",
            "asgName");
    private static final List<String> VIPS = List.of("vipAddress", "secureVipAddress");
    private static final int MAX_EXTENSION_CHARACTERS = 16 << 10;
    private static final int DEFAULT_RENEWAL_SECONDS = 30;
    private static final int DEFAULT_LEASE_SECONDS = 90;

    /** The key by which Rollcall's starter for Spring marks a port with TLS. */
    private static final String SECURE = "secure";

    private static final String ADDED_SECURE = "addedSecure";

    private static final String GIVEN_SECURE = "givenSecure";
    private static final String REPLICATED = "replicated";

    /** Any but {@code OUT_OF_SERVICE}, which is a drain. */
    private static final String OVERRIDE = "override";

    /** The label of the application, in an instance with {@link #aliases}. */
    private static final String APPLICATION = "application";

    private final String app;
    private final String id;
    private final JsonObject fields;
    private final Map<String, String> metadata;

    /** Whether a Eureka server has sent the registration, rather than the client itself. */
    final boolean replicated;

    private InstanceInfo(String app, String id, JsonObject fields, Map<String, String> metadata, boolean replicated) {
        this.app = app;
        this.id = id;
        this.fields = fields;
        this.metadata = metadata;
        this.replicated = replicated;
    }

    /**
     * Reads a registration. Throws {@link InvalidServiceException}.
     *
     * @param nowMs the version of a registration that states none
     */
    static InstanceInfo parse(Fields given, boolean replicated, long nowMs) {
        given.require("hostName", "ipAddr", "app", "dataCenterInfo");
        Fields dataCenter = given.child("dataCenterInfo");
        if (!dataCenter.has("name")) {
            throw new InvalidServiceException("dataCenterInfo.name has to be set: use MyOwn");
        }
        boolean isAmazon = dataCenter.text("name").equals("Amazon")
                || dataCenter.text("@class").endsWith(".AmazonInfo");
        String atAmazon = isAmazon ? dataCenter.child("metadata").text("instance-id") : "";
        String ofHost = atAmazon.isEmpty() ? given.text("hostName") : atAmazon;
        String id = given.has("instanceId") ? given.text("instanceId") : ofHost;
        if (id.isEmpty() || Math.max(id.length(), given.text("app").length()) > Labels.MAX_NAME_LENGTH) {
            throw new InvalidServiceException("app and instanceId have 1 to " + Labels.MAX_NAME_LENGTH + " characters");
        }
        InstancePath.requireAddressable(id);
        JsonObject fields = typed(given, nowMs);
        fields.remove(OVERRIDE);
        return new InstanceInfo(given.text("app"), id, fields, given.textMap("metadata"), replicated);
    }

    private static JsonObject typed(Fields given, long defaultVersion) {
        JsonObject fields = new JsonObject();
        TEXTS.forEach(name -> fields.put(name, given.text(name)));
        Fields lease = given.child("leaseInfo");
        long seconds = positive(lease, "durationInSecs", DEFAULT_LEASE_SECONDS);
        long renewal =
                positive(lease, "renewalIntervalInSecs", Math.max(1, Math.min(DEFAULT_RENEWAL_SECONDS, seconds / 3)));
        if (given.has(OVERRIDE)) {
            fields.put(OVERRIDE, given.status(OVERRIDE, EurekaStatus.UNKNOWN).name());
        }
        return fields.put("status", given.status("status", EurekaStatus.UP).name())
                .put("port", port(given, "port", true))
                .put("securePort", port(given, "securePort", false))
                .put("countryId", given.number("countryId", 1))
                .put("dataCenterInfo", dataCenter(given.child("dataCenterInfo")))
                .put("leaseInfo", JsonObject.of("renewalIntervalInSecs", renewal, "durationInSecs", seconds))
                .put("lastDirtyTimestamp", given.number("lastDirtyTimestamp", defaultVersion, 0, Long.MAX_VALUE));
    }

    /** Eureka takes a time of 0 or less for the default. */
    private static long positive(Fields lease, String name, long defaultValue) {
        int given = lease.number(name);
        return given > 0 ? given : defaultValue;
    }

    private static JsonObject port(Fields given, String name, boolean byDefault) {
        Object value = given.source().getValue(name);
        Fields port = new Fields(value instanceof JsonObject object ? object : JsonObject.of("$", value));
        try {
            boolean enabled = port.get("@enabled", Boolean.class, "true or false", byDefault && port.has("$"));
            return port((int) port.number("$", 0, -1, 65_535), enabled);
        } catch (InvalidServiceException invalid) {
            throw new InvalidServiceException(
                    name + " has to be like {\"$\":8080,\"@enabled\":\"true\"}, with a number of 0 to 65535");
        }
    }

    private static JsonObject port(int number, boolean enabled) {
        return JsonObject.of("$", number, "@enabled", Boolean.toString(enabled));
    }

    /** Java's clients create an object of the class, so it follows from the name. */
    private static JsonObject dataCenter(Fields given) {
        String name = given.text("name");
        if (name.equals("Amazon")) {
            JsonObject metadata = new JsonObject(new LinkedHashMap<>(given.textMap("metadata")));
            return JsonObject.of("@class", "com.netflix.appinfo.AmazonInfo", "name", name, "metadata", metadata);
        }
        String known = name.equals("Netflix") ? name : "MyOwn";
        return JsonObject.of("@class", "com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo", "name", known);
    }

    /** Translates any instance. */
    static InstanceInfo of(ServiceInstance instance) {
        Map<String, String> metadata = new LinkedHashMap<>(instance.meta());
        metadata.remove("@class");
        JsonObject fields = implied(instance);
        String extension = instance.details().attributes().eurekaExtension();
        if (!extension.isEmpty()) {
            try {
                Fields stored = new Fields(fields.copy().mergeIn(new JsonObject(extension)));
                stored.require("hostName", "ipAddr");
                JsonObject typed = typed(stored, 0);
                if (stored.flag(ADDED_SECURE)) {
                    metadata.remove(SECURE);
                } else if (stored.has(GIVEN_SECURE)) {
                    metadata.put(SECURE, stored.text(GIVEN_SECURE));
                }
                return new InstanceInfo(
                        instance.registeredName(), idOf(instance), typed, metadata, stored.flag(REPLICATED));
            } catch (InvalidServiceException foreign) {
                // It is shown like an instance without the extension.
            }
        }
        if (!instance.zone().isEmpty()) {
            metadata.putIfAbsent("zone", instance.zone());
        }
        if (instance.port() != 0) {
            fields.put("homePageUrl", (isSecure(instance) ? "https://" : "http://") + instance.hostPort() + "/");
        }
        return new InstanceInfo(instance.registeredName(), idOf(instance), fields, metadata, false);
    }

    /** Returns the id in this API. A registered id that several agents may share is replaced by the label. */
    static String idOf(ServiceInstance instance) {
        return Labels.of(instance.registeredId()).equals(instance.id()) ? instance.registeredId() : instance.id();
    }

    /** Whether an instance is the copy of one of another application, under a virtual address of that. */
    static boolean isAlias(ServiceInstance instance) {
        String extension = instance.details().attributes().eurekaExtension();
        return extension.contains(APPLICATION)
                && new JsonObject(extension).getValue(APPLICATION) instanceof String original
                && !original.equals(instance.service());
    }

    private static boolean isSecure(ServiceInstance instance) {
        return "true".equals(instance.meta().get(SECURE));
    }

    private static JsonObject implied(ServiceInstance instance) {
        String address = instance.address();
        boolean secure = isSecure(instance);
        JsonObject json = new JsonObject()
                // Spring puts the host name into URLs as it is.
                .put("hostName", address.contains(":") ? "[" + address + "]" : address)
                .put("ipAddr", address)
                .put("port", port(instance.port(), !secure && instance.port() != 0))
                .put("securePort", port(secure ? instance.port() : 443, secure))
                .put("leaseInfo", JsonObject.of("durationInSecs", instance.ttlSeconds()));
        VIPS.forEach(name -> json.put(name, instance.registeredName()));
        return typed(new Fields(json), Math.max(0, instance.agent().epoch()));
    }

    /** Translates a registration. As in Spring's clients, an enabled secure port is the one to call. Throws {@link InvalidServiceException}. */
    ServiceInstance toInstance(String address) {
        JsonObject plain = fields.getJsonObject("port");
        JsonObject secure = fields.getJsonObject("securePort");
        Map<String, String> meta = new LinkedHashMap<>(metadata);
        Map<String, Integer> ports = new LinkedHashMap<>();
        if (isEnabled(secure)) {
            meta.put(SECURE, "true");
        }
        if (isEnabled(secure) && isEnabled(plain)) {
            ports.put("https", secure.getInteger("$"));
            if (!ports.containsValue(plain.getInteger("$"))) {
                ports.put("http", plain.getInteger("$"));
            }
        }
        // The name of the application is in upper case, so the virtual address has the spelling that its users know.
        String name = fields.getString("vipAddress").equalsIgnoreCase(app)
                ? fields.getString("vipAddress")
                : app.toLowerCase(Locale.ROOT);
        String service = Labels.of(app);
        ServiceAttributes attributes = ServiceAttributes.NONE
                .withNames(name.equals(service) ? "" : name, id.equals(Labels.of(id)) ? "" : id)
                .withPorts(ports);
        String cause = status() == override() ? "its status is overridden with " : "it reports the status ";
        String reason = status() == EurekaStatus.UP ? "" : cause + status();
        ServiceInstance instance = ServiceInstance.builder(service, Labels.of(id), AgentIdentity.EUREKA)
                .address(address, Math.max(0, (isEnabled(secure) ? secure : plain).getInteger("$")))
                .status(status().reported)
                .zone(metadata.getOrDefault("zone", ""))
                .weight(weight())
                .meta(meta)
                .ttlSeconds(ttlSeconds())
                .details(InstanceDetails.NONE.withAttributes(attributes).withReason(reason))
                .build();
        String extension = extension(instance);
        return instance.withDetails(instance.details()
                .withAttributes(attributes.withEurekaExtension(extension))
                .withLiveness(new Liveness(protocolAt(instance.port()), false, false)));
    }

    /** A URL of the instance's health shows what its port speaks. Behind Netflix's sidecar, that port can belong to a database. */
    private PortProtocol protocolAt(int port) {
        for (String name : List.of("secureHealthCheckUrl", "healthCheckUrl")) {
            Matcher url = Pattern.compile("(?is)http(s?)://[^/?#]*:" + port + "([/?#].*)?")
                    .matcher(fields.getString(name));
            if (url.matches()) {
                return url.group(1).isEmpty() ? PortProtocol.HTTP : PortProtocol.TLS;
            }
        }
        return PortProtocol.UNKNOWN;
    }

    private static boolean isEnabled(JsonObject port) {
        return port.getString("@enabled").equals("true") && port.getInteger("$") > 0;
    }

    private int weight() {
        String given = metadata.getOrDefault("weight", "");
        return given.matches("[1-9][0-9]{0,8}")
                ? Math.min(Integer.parseInt(given), 65_535)
                : ServiceDefinition.DEFAULT_WEIGHT;
    }

    /** Eureka waits twice as long as a client asks, so settings exist in which the lease is no longer than the interval. */
    private int ttlSeconds() {
        JsonObject lease = fields.getJsonObject("leaseInfo");
        long seconds = Math.max(lease.getLong("durationInSecs"), 2 * lease.getLong("renewalIntervalInSecs"));
        return (int) Math.min(seconds, ServiceDefinition.MAX_TTL_SECONDS);
    }

    private String extension(ServiceInstance instance) {
        JsonObject implied = implied(instance);
        JsonObject extension = JsonObject.of("lastDirtyTimestamp", version());
        fields.stream()
                .filter(field -> !field.getValue().equals(implied.getValue(field.getKey())))
                .forEach(field -> extension.put(field.getKey(), field.getValue()));
        if (replicated) {
            extension.put(REPLICATED, true);
        }
        if (!aliases().isEmpty()) {
            extension.put(APPLICATION, instance.service());
        }
        String givenSecure = metadata.get(SECURE);
        if (!Objects.equals(givenSecure, instance.meta().get(SECURE))) {
            extension.put(givenSecure == null ? ADDED_SECURE : GIVEN_SECURE, givenSecure == null ? true : givenSecure);
        }
        String text = extension.encode();
        if (text.length() > MAX_EXTENSION_CHARACTERS) {
            throw new InvalidServiceException("the names, URLs and dataCenterInfo of an instance have at most "
                    + MAX_EXTENSION_CHARACTERS + " characters");
        }
        return text;
    }

    /** Returns the status that the instance has reported; UP if it has not registered through this API. */
    EurekaStatus status() {
        return EurekaStatus.valueOf(fields.getString("status"));
    }

    private @Nullable EurekaStatus override() {
        return fields.containsKey(OVERRIDE) ? EurekaStatus.valueOf(fields.getString(OVERRIDE)) : null;
    }

    /** Returns the state of an instance as it is stored. An operator may have ended a drain that it has reported. */
    static StatusState stateOf(ServiceInstance reported, boolean drained) {
        InstanceInfo info = of(reported);
        EurekaStatus own = reported.status() == Status.PASSING ? EurekaStatus.UP : info.status();
        return drained
                ? new StatusState(own.isRunning() ? EurekaStatus.OUT_OF_SERVICE : own, EurekaStatus.OUT_OF_SERVICE)
                : new StatusState(own, info.override());
    }

    /** Returns this instance in a state, without its drain. */
    InstanceInfo with(StatusState state) {
        boolean byDrain = state.isDrained() && state.status().isRunning();
        JsonObject changed = fields.copy().put("status", (byDrain ? EurekaStatus.UP : state.status()).name());
        changed.remove(OVERRIDE);
        if (state.override() != null && !state.isDrained()) {
            changed.put(OVERRIDE, state.override().name());
        }
        return new InstanceInfo(app, id, changed, metadata, replicated);
    }

    InstanceInfo withVersionAtLeast(long version) {
        JsonObject changed = fields.copy().put("lastDirtyTimestamp", Math.max(version, version()));
        return new InstanceInfo(app, id, changed, metadata, replicated);
    }

    /** Returns the virtual addresses that are other names than that of the application. */
    List<String> aliases() {
        Set<String> labels = new HashSet<>(Set.of(Labels.of(app)));
        return Stream.concat(vips(false).stream(), vips(true).stream())
                .filter(vip -> !vip.isBlank() && vip.length() <= Labels.MAX_NAME_LENGTH && labels.add(Labels.of(vip)))
                .toList();
    }

    long renewalSeconds() {
        return fields.getJsonObject("leaseInfo").getLong("renewalIntervalInSecs");
    }

    /** Returns the time of the last change, by the clock of the client. */
    long version() {
        return fields.getLong("lastDirtyTimestamp");
    }

    /** Returns the virtual addresses, by which Spring's clients look up. */
    List<String> vips(boolean secure) {
        return List.of(fields.getString(VIPS.get(secure ? 1 : 0)).split(",", -1));
    }

    /** Returns the virtual addresses of both kinds, also those of {@link #withoutForeignVips}. */
    Stream<String> possibleVips() {
        return Stream.of(vips(false), vips(true), List.of(app.split(",", -1))).flatMap(List::stream);
    }

    /** Whether a virtual address could be the name of another service. */
    private boolean hasForeignVip() {
        return Stream.concat(vips(false).stream(), vips(true).stream())
                .anyMatch(vip -> !vip.isEmpty() && !vip.equalsIgnoreCase(app));
    }

    InstanceInfo withoutForeignVips() {
        if (!hasForeignVip()) {
            return this;
        }
        JsonObject own = fields.copy();
        VIPS.forEach(name -> own.put(name, app));
        return new InstanceInfo(app, id, own, metadata, replicated);
    }

    InstanceInfo withMetadata(Map<String, String> added) {
        Map<String, String> merged = new LinkedHashMap<>(metadata);
        merged.putAll(added);
        return new InstanceInfo(app, id, fields, merged, replicated);
    }

    /** Heartbeats are not stored, so all times are that of the last change. */
    JsonObject toJson(String application, EurekaStatus status, boolean drained, String action) {
        JsonObject json = JsonObject.of("instanceId", id, "app", application);
        fields.stream()
                .filter(field -> !"".equals(field.getValue()) && !field.getKey().equals(OVERRIDE))
                .forEach(field -> json.put(field.getKey(), field.getValue()));
        JsonObject lease = fields.getJsonObject("leaseInfo")
                .copy()
                .put("registrationTimestamp", version())
                .put("lastRenewalTimestamp", version())
                .put("evictionTimestamp", 0)
                .put("serviceUpTimestamp", version());
        EurekaStatus override = drained ? EurekaStatus.OUT_OF_SERVICE : override();
        return json.put("status", status.name())
                .put("overriddenStatus", (override == null ? EurekaStatus.UNKNOWN : override).name())
                .put("leaseInfo", lease)
                .put("metadata", new JsonObject(new LinkedHashMap<>(metadata)))
                .put("isCoordinatingDiscoveryServer", "false")
                .put("lastUpdatedTimestamp", Long.toString(version()))
                .put("lastDirtyTimestamp", Long.toString(version()))
                .put("actionType", action);
    }
}
