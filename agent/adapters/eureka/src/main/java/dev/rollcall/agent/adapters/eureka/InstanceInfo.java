package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceInstance;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * An instance in the form of Eureka's API, and its translation to and from an {@link ServiceInstance}. Immutable.
 *
 * <p>It has only known fields of the right types, because one other field makes Spring's client discard a whole list. The fields that differ
 * from what an instance implies are kept in its extension. Any client of the store can write that, so it is checked like a request.
 */
final class InstanceInfo {

    /** Stands for the agent of an instance that has registered through this API. */
    private static final AgentIdentity NO_AGENT = new AgentIdentity("eureka", 0);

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

    private static final String REPLICATED = "replicated";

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
        String ofHost = dataCenter.textMap("metadata").getOrDefault("instance-id", given.text("hostName"));
        String id = given.has("instanceId") ? given.text("instanceId") : ofHost;
        if (id.isEmpty() || Math.max(id.length(), given.text("app").length()) > Labels.MAX_NAME_LENGTH) {
            throw new InvalidServiceException("app and instanceId have 1 to " + Labels.MAX_NAME_LENGTH + " characters");
        }
        JsonObject fields = typed(given, nowMs);
        // A server replicates the status of an override as that of the instance too.
        if (given.overridden() == EurekaStatus.OUT_OF_SERVICE
                && given.text("status").equals(given.overridden().name())) {
            fields.put("status", EurekaStatus.UP.name());
        }
        return new InstanceInfo(given.text("app"), id, fields, given.textMap("metadata"), replicated);
    }

    private static JsonObject typed(Fields given, long defaultVersion) {
        JsonObject fields = new JsonObject();
        TEXTS.forEach(name -> fields.put(name, given.text(name)));
        Fields lease = given.child("leaseInfo");
        long seconds = positive(lease, "durationInSecs", DEFAULT_LEASE_SECONDS);
        long renewal =
                positive(lease, "renewalIntervalInSecs", Math.max(1, Math.min(DEFAULT_RENEWAL_SECONDS, seconds / 3)));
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
            return port((int) port.number("$", 0, 0, 65_535), enabled);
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

    /** Translates a registration. Throws {@link InvalidServiceException}. */
    ServiceInstance toInstance() {
        JsonObject plain = fields.getJsonObject("port");
        JsonObject secure = fields.getJsonObject("securePort");
        boolean onlySecure = isEnabled(secure) && !isEnabled(plain);
        Map<String, String> meta = new LinkedHashMap<>(metadata);
        boolean addedSecure = onlySecure && meta.putIfAbsent(SECURE, "true") == null;
        // The name of the application is in upper case, so the virtual address has the spelling that its users know.
        String name = fields.getString("vipAddress").equalsIgnoreCase(app)
                ? fields.getString("vipAddress")
                : app.toLowerCase(Locale.ROOT);
        String service = Labels.of(app);
        ServiceAttributes attributes = ServiceAttributes.NONE
                .withNames(name.equals(service) ? "" : name, id.equals(Labels.of(id)) ? "" : id)
                .withPorts(isEnabled(secure) && isEnabled(plain) ? Map.of("https", secure.getInteger("$")) : Map.of());
        String reason = status() == EurekaStatus.UP ? "" : "it reports the status " + status();
        ServiceInstance instance = ServiceInstance.builder(service, Labels.of(id), NO_AGENT)
                .address(address(), onlySecure ? secure.getInteger("$") : isEnabled(plain) ? plain.getInteger("$") : 0)
                .status(status().reported)
                .zone(metadata.getOrDefault("zone", ""))
                .weight(weight())
                .meta(meta)
                .ttlSeconds(ttlSeconds())
                .details(InstanceDetails.NONE.withAttributes(attributes).withReason(reason))
                .build();
        String extension = extension(instance, addedSecure);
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
        return port.getString("@enabled").equals("true") && port.getInteger("$") != 0;
    }

    /** Eureka never reads {@code ipAddr}, so some clients send a placeholder. */
    private String address() {
        String ip = fields.getString("ipAddr");
        try {
            if (HostPort.problemOf(HostPort.requireHost("ipAddr", ip)).isEmpty()) {
                return ip;
            }
        } catch (InvalidServiceException placeholder) {
            // The host name stands in.
        }
        return HostPort.requireHost("ipAddr is no address, and hostName", fields.getString("hostName"));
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

    private String extension(ServiceInstance instance, boolean addedSecure) {
        JsonObject implied = implied(instance);
        JsonObject extension = JsonObject.of("lastDirtyTimestamp", version());
        fields.stream()
                .filter(field -> !field.getValue().equals(implied.getValue(field.getKey())))
                .forEach(field -> extension.put(field.getKey(), field.getValue()));
        if (replicated) {
            extension.put(REPLICATED, true);
        }
        String text = (addedSecure ? extension.put(ADDED_SECURE, true) : extension).encode();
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
    boolean hasForeignVip() {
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
                .filter(field -> !"".equals(field.getValue()))
                .forEach(field -> json.put(field.getKey(), field.getValue()));
        JsonObject lease = fields.getJsonObject("leaseInfo")
                .copy()
                .put("registrationTimestamp", version())
                .put("lastRenewalTimestamp", version())
                .put("evictionTimestamp", 0)
                .put("serviceUpTimestamp", version());
        return json.put("status", status.name())
                .put("overriddenStatus", (drained ? EurekaStatus.OUT_OF_SERVICE : EurekaStatus.UNKNOWN).name())
                .put("leaseInfo", lease)
                .put("metadata", new JsonObject(new LinkedHashMap<>(metadata)))
                .put("isCoordinatingDiscoveryServer", "false")
                .put("lastUpdatedTimestamp", Long.toString(version()))
                .put("lastDirtyTimestamp", Long.toString(version()))
                .put("actionType", action);
    }
}
