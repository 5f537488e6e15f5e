package dev.rollcall.registry.dns;

import dev.rollcall.registry.model.Instance;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** The endpoints of one DNS name and their records, which are cached per type. */
final class EndpointGroup {
    /** Longer TXT records are not cached, because each tag of a service would have its own copy. */
    private static final int MAX_CACHED_TEXT = 4_096;

    private final List<Instance> endpoints;
    private final String serviceSuffix;
    private volatile Prepared prepared = new Prepared(-1, List.of(), Map.of());

    private record Prepared(int ttlSeconds, List<DnsRecord> aliases, Map<DnsRecordType, List<DnsRecord>> records) {}

    /** @param serviceSuffix suffix of service names, for example {@code service.rollcall.} */
    EndpointGroup(List<Instance> endpoints, String serviceSuffix) {
        this.endpoints = endpoints;
        this.serviceSuffix = serviceSuffix;
    }

    /**
     * Returns the records of a type. If all endpoints have host names, returns a CNAME instead, which excludes other
     * records (RFC 1034, section 3.6.2). SRV records stay, as in Consul, because only they have the ports.
     *
     * @param rotation selects the target of the CNAME, because a name can have only one
     */
    List<DnsRecord> records(DnsRecordType type, int ttlSeconds, int rotation) {
        Prepared known = prepared;
        if (known.ttlSeconds() != ttlSeconds) {
            known = new Prepared(ttlSeconds, aliases(ttlSeconds), new ConcurrentHashMap<>());
            prepared = known;
        }
        List<DnsRecord> aliases = known.aliases();
        if (!aliases.isEmpty() && !type.equals(DnsRecordType.SRV)) {
            return List.of(aliases.get(Math.floorMod(rotation, aliases.size())));
        }
        if (type.equals(DnsRecordType.TXT)) {
            return texts(known);
        }
        boolean served =
                type.equals(DnsRecordType.A) || type.equals(DnsRecordType.AAAA) || type.equals(DnsRecordType.SRV);
        return served ? known.records().computeIfAbsent(type, missing -> make(missing, ttlSeconds)) : List.of();
    }

    boolean isEmpty() {
        return endpoints.isEmpty();
    }

    /** Returns the distinct metadata, until it exceeds the size of a response. */
    private List<DnsRecord> texts(Prepared known) {
        List<DnsRecord> cached = known.records().get(DnsRecordType.TXT);
        if (cached != null) {
            return cached;
        }
        Map<String, DnsRecord> records = new LinkedHashMap<>();
        int length = 0;
        for (int i = 0; i < endpoints.size() && length <= DnsResponse.MAX_TCP_BYTES; i++) {
            for (Map.Entry<String, String> meta : endpoints.get(i).meta().entrySet()) {
                String text = meta.getKey() + "=" + meta.getValue();
                if (!records.containsKey(text)) {
                    records.put(text, DnsRecord.text(serviceSuffix, known.ttlSeconds(), text));
                    length += text.length();
                }
            }
        }
        List<DnsRecord> texts = List.copyOf(records.values());
        if (length <= MAX_CACHED_TEXT) {
            known.records().put(DnsRecordType.TXT, texts);
        }
        return texts;
    }

    /**
     * Instances on the same host have the same address, and a record must not appear twice in a response, so duplicates
     * are removed by record data.
     */
    private List<DnsRecord> make(DnsRecordType type, int ttlSeconds) {
        Map<String, DnsRecord> records = new LinkedHashMap<>();
        if (type.equals(DnsRecordType.SRV)) {
            for (Instance instance : endpoints) {
                DnsRecord service = service(instance, ttlSeconds);
                if (service != null) {
                    records.put(service.data(), service);
                }
            }
        } else {
            for (Instance instance : endpoints) {
                DnsRecord address = DnsRecord.address(serviceSuffix, ttlSeconds, instance.address());
                if (address != null && address.type().equals(type)) {
                    records.put(address.data(), address);
                }
            }
        }
        return List.copyOf(records.values());
    }

    /** Returns a CNAME for each host name; none if an endpoint has an IP address. */
    private List<DnsRecord> aliases(int ttlSeconds) {
        Map<String, DnsRecord> aliases = new LinkedHashMap<>();
        for (Instance instance : endpoints) {
            if (DnsRecord.addressBytes(instance.address()) != null) {
                return List.of();
            }
            if (DnsRecord.isDomainName(instance.address())) {
                String host = withFinalDot(instance.address());
                aliases.computeIfAbsent(
                        DnsQuery.normalizedName(host),
                        missing -> DnsRecord.name(serviceSuffix, DnsRecordType.CNAME, ttlSeconds, host, null));
            }
        }
        return List.copyOf(aliases.values());
    }

    private @Nullable DnsRecord service(Instance instance, int ttlSeconds) {
        String name = instanceName(instance, serviceSuffix);
        DnsRecord address = DnsRecord.address(name, ttlSeconds, instance.address());
        if (address == null && !DnsRecord.isDomainName(instance.address())) {
            return null;
        }
        String target = address == null ? withFinalDot(instance.address()) : name;
        return DnsRecord.service(
                serviceSuffix, ttlSeconds, instance.effectiveWeight(), instance.port(), target, address);
    }

    static String instanceName(Instance instance, String serviceSuffix) {
        return instance.id() + "." + instance.service() + "." + serviceSuffix;
    }

    private static String withFinalDot(String host) {
        return host.endsWith(".") ? host : host + ".";
    }
}
