package dev.rollcall.registry.model;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.Labels;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Map;

/** The copies of another site's instances, which are instance records below {@code rollcall/sites/<site>/}. */
public final class SiteCopy {
    private SiteCopy() {}

    public static String prefix(String site) {
        return "rollcall/sites/" + site + "/";
    }

    /** Returns an instance at its address for other sites. Names of the default port follow that port. */
    public static ServiceInstance atWanAddress(ServiceInstance instance) {
        InstanceDetails details = instance.details();
        ServiceAttributes attributes = details.attributes();
        String wan = attributes.wanAddress();
        if (wan.isEmpty() && attributes.addressInherited() && !details.node().isEmpty()) {
            wan = usable(NodeState.decode(details.node()).taggedAddresses().getOrDefault("wan", ""));
        }
        if (wan.isEmpty()) {
            return instance;
        }
        Authority address = parseWanAddress(wan);
        int port = address.port() > 0 ? address.port() : instance.port();
        Map<String, Integer> ports = new LinkedHashMap<>(instance.ports());
        ports.replaceAll((name, number) -> number == instance.port() ? port : number);
        return instance.toBuilder()
                .address(address.host(), port)
                .details(details.withAttributes(attributes.withPorts(ports).withSeenAs("")))
                .build();
    }

    /** Parses a host with an optional port, or throws {@link InvalidServiceException}. */
    static Authority parseWanAddress(String text) {
        try {
            Authority address = Authority.parseWan(text);
            boolean reachable = HostPort.problemOf(address.host()).isEmpty();
            Validation.check(reachable, "the WAN address %s is malformed or a wildcard: name one host", address.host());
            return address;
        } catch (IllegalArgumentException e) {
            throw new InvalidServiceException(String.valueOf(e.getMessage()));
        }
    }

    /** Returns an empty text for an invalid address. Consul's API accepts any, and its instance stays valid. */
    static String usable(String wanAddress) {
        try {
            return wanAddress.isEmpty() || parseWanAddress(wanAddress).host().isEmpty() ? "" : wanAddress;
        } catch (InvalidServiceException invalid) {
            return "";
        }
    }

    /** No record can have the status of a suspect, so a last field marks it. */
    public static String encode(ServiceInstance instance) {
        JsonObject json = InstanceRecord.encode(instance);
        boolean suspect = instance.status() == Status.SUSPECT;
        return (suspect ? json.put("status", "passing").put("suspect", true) : json).encode();
    }

    /** Completes the decoded record of a copy. Its site comes from its key, never from its value. */
    public static ServiceInstance decode(String site, String value, ServiceInstance decoded) {
        InstanceDetails details = decoded.details();
        return decoded.toBuilder()
                .status(value.endsWith("\"suspect\":true}") ? Status.SUSPECT : decoded.status())
                .details(details.withAttributes(details.attributes().withSite(site)))
                .build();
    }

    /** Returns the id of a copy in a list in which another site has taken its own. */
    public static String alias(ServiceInstance copy) {
        return Labels.of(copy.id() + "-" + copy.site());
    }

    /** Returns a copy under its {@link #alias}. It keeps its registered id. */
    public static ServiceInstance renamed(ServiceInstance copy) {
        ServiceAttributes attributes = copy.details().attributes();
        InstanceDetails details =
                copy.details().withAttributes(attributes.withNames(attributes.name(), copy.registeredId()));
        return copy.toBuilder(alias(copy)).details(details).build();
    }
}
