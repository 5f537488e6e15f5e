package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.client.balance.TrafficShares;
import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.WarmUp;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.AbstractList;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/** The endpoints of one DNS name and their records, which are cached per type. */
final class EndpointGroup {
    /** Longer TXT records are not cached, because each tag of a service would have its own copy. */
    private static final int MAX_CACHED_TEXT = 4_096;

    /** Memory of an SRV record with the address of its target; other records take half of it. */
    private static final int RECORD_BYTES = 800;

    /** A larger group keeps no records, but creates those of each response. */
    private static final long MAX_CACHED_RECORDS = ServiceNamesCache.MAX_BYTES / 2 / RECORD_BYTES;

    /** Memory of an endpoint in a weighted order, with its weight for SRV records. */
    private static final int SHARE_BYTES = 80;

    private final List<ServiceInstance> endpoints;
    private final Service service;
    private final DnsBalance balance;
    private final LongConsumer onCached;
    private final String serviceSuffix;
    private volatile Prepared prepared = new Prepared(-1, RecordSet.EMPTY, Map.of());

    private record Prepared(int ttlSeconds, RecordSet aliases, Map<DnsRecordType, RecordSet> records) {}

    /** What answers depend on besides their endpoints. */
    record Service(
            Split split, Predicate<String> isTag, @Nullable EmptyReason whyEmpty) {
        static final Service PLAIN = new Service(Split.NONE, name -> false, null);
    }

    /** Creates a group for one query. */
    EndpointGroup(List<ServiceInstance> endpoints, String serviceSuffix) {
        this(endpoints, Service.PLAIN, serviceSuffix, DnsBalance.ROUND_ROBIN, bytes -> {});
    }

    /**
     * @param serviceSuffix suffix of service names, for example {@code service.rollcall.}
     * @param onCached receives the memory of the records that the group keeps
     */
    EndpointGroup(
            List<ServiceInstance> endpoints,
            Service service,
            String serviceSuffix,
            DnsBalance balance,
            LongConsumer onCached) {
        this.service = service;
        this.balance = balance;
        this.onCached = onCached;
        this.endpoints = endpoints;
        this.serviceSuffix = serviceSuffix;
    }

    /**
     * Returns the records of a type. If all endpoints have host names, returns a CNAME instead, which excludes other
     * records (RFC 1034, section 3.6.2). SRV records stay, as in Consul, because only they have the ports.
     *
     * @param rotation selects the target of the CNAME, because a name can have only one
     */
    RecordSet records(DnsRecordType type, int ttlSeconds, int rotation) {
        Prepared known = prepared;
        if (known.ttlSeconds() != ttlSeconds) {
            known = new Prepared(ttlSeconds, aliases(ttlSeconds), new ConcurrentHashMap<>());
            prepared = known;
        }
        RecordSet aliases = known.aliases();
        if (!aliases.records().isEmpty() && !type.equals(DnsRecordType.SRV)) {
            return new RecordSet(List.of(aliases.records().get(aliases.first(rotation))));
        }
        if (type.equals(DnsRecordType.TXT)) {
            return texts(known);
        }
        boolean served =
                type.equals(DnsRecordType.A) || type.equals(DnsRecordType.AAAA) || type.equals(DnsRecordType.SRV);
        return served ? known.records().computeIfAbsent(type, missing -> make(missing, ttlSeconds)) : RecordSet.EMPTY;
    }

    /** Returns null if there are endpoints, or if the name only has names below it. */
    EmptyReason.@Nullable Kind whyEmpty() {
        return service.whyEmpty() == null ? null : service.whyEmpty().kind();
    }

    boolean isEmpty() {
        return endpoints.isEmpty();
    }

    /** Returns the distinct metadata, until it exceeds the size of a response. */
    private RecordSet texts(Prepared known) {
        RecordSet cached = known.records().get(DnsRecordType.TXT);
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
        RecordSet texts = new RecordSet(List.copyOf(records.values()));
        if (length <= MAX_CACHED_TEXT) {
            known.records().put(DnsRecordType.TXT, texts);
            onCached.accept((long) records.size() * RECORD_BYTES / 2 + 2L * length);
        }
        return texts;
    }

    private RecordSet make(DnsRecordType type, int ttlSeconds) {
        if (type.equals(DnsRecordType.SRV)) {
            ToIntFunction<ServiceInstance> weight = srvWeights();
            return distinct(instance -> service(instance, weight.applyAsInt(instance), ttlSeconds), DnsRecord::data);
        }
        Function<ServiceInstance, @Nullable DnsRecord> addressOf = instance -> {
            DnsRecord address = DnsRecord.address(serviceSuffix, ttlSeconds, instance.address());
            return address != null && address.type().equals(type) ? address : null;
        };
        return distinct(addressOf, DnsRecord::data);
    }

    /** Clients of SRV records select by the weights in them, so these have to express the spill-over. */
    private ToIntFunction<ServiceInstance> srvWeights() {
        boolean warmsUp = endpoints.stream().anyMatch(WarmUp::reduces);
        if (balance.zone().isEmpty() && service.split().isEmpty() && !warmsUp) {
            return ServiceInstance::effectiveWeight;
        }
        List<ServiceInstance> listed = having(instance -> service(instance, 0, 0));
        int[] weights = DnsBalance.srvWeights(listed, balance.shares(listed));
        if (warmsUp || listed.stream().map(service.split()::partOf).distinct().count() > 1) {
            weights = DnsBalance.forCoarseClients(weights);
        }
        Map<String, Integer> byId = new HashMap<>();
        for (int i = 0; i < weights.length; i++) {
            byId.put(listed.get(i).id(), weights[i]);
        }
        return instance -> byId.getOrDefault(instance.id(), 0);
    }

    private List<ServiceInstance> having(Function<ServiceInstance, @Nullable DnsRecord> recordOf) {
        return endpoints.stream().filter(one -> recordOf.apply(one) != null).toList();
    }

    /** Instances on the same host have the same address, and a record must not appear twice in a response. */
    private RecordSet distinct(
            Function<ServiceInstance, @Nullable DnsRecord> recordOf, Function<DnsRecord, String> key) {
        if (balance.weighted()) {
            return weighted(recordOf, key);
        }
        Set<String> keys = new HashSet<>();
        List<ServiceInstance> owners = new ArrayList<>();
        for (ServiceInstance instance : endpoints) {
            DnsRecord dnsRecord = recordOf.apply(instance);
            if (dnsRecord != null && keys.add(key.apply(dnsRecord))) {
                owners.add(instance);
            }
        }
        return new RecordSet(recordsOf(owners, recordOf));
    }

    /**
     * Gives a record the shares of all its instances. Only endpoints with a record of the type count: those with IPv6
     * addresses are no capacity for a client that asks for IPv4.
     */
    private RecordSet weighted(
            Function<ServiceInstance, @Nullable DnsRecord> recordOf, Function<DnsRecord, String> key) {
        List<ServiceInstance> listed = having(recordOf);
        long[] shares = balance.shares(listed);
        Map<String, Integer> positions = new HashMap<>();
        List<ServiceInstance> owners = new ArrayList<>();
        long[] sums = new long[shares.length];
        for (int i = 0; i < shares.length; i++) {
            if (shares[i] > 0) {
                ServiceInstance instance = listed.get(i);
                String data = key.apply(Objects.requireNonNull(recordOf.apply(instance)));
                int position = positions.computeIfAbsent(data, missing -> owners.size());
                if (position == owners.size()) {
                    owners.add(instance);
                }
                sums[position] += shares[i];
            }
        }
        onCached.accept((long) listed.size() * SHARE_BYTES);
        return owners.isEmpty()
                ? RecordSet.EMPTY
                : new RecordSet(recordsOf(owners, recordOf), TrafficShares.rotation(sums));
    }

    private List<DnsRecord> recordsOf(
            List<ServiceInstance> owners, Function<ServiceInstance, @Nullable DnsRecord> recordOf) {
        List<DnsRecord> records = onDemand(owners, instance -> Objects.requireNonNull(recordOf.apply(instance)));
        boolean keep = owners.size() <= MAX_CACHED_RECORDS;
        onCached.accept((long) owners.size() * (keep ? RECORD_BYTES : Integer.BYTES));
        return keep ? List.copyOf(records) : records;
    }

    /** Returns a list that creates the record of an instance whenever it is read. */
    static List<DnsRecord> onDemand(List<ServiceInstance> instances, Function<ServiceInstance, DnsRecord> recordOf) {
        return new AbstractList<>() {
            @Override
            public DnsRecord get(int index) {
                return recordOf.apply(instances.get(index));
            }

            @Override
            public int size() {
                return instances.size();
            }
        };
    }

    /** Returns a CNAME for each host name; none if an endpoint has an IP address. */
    private RecordSet aliases(int ttlSeconds) {
        if (endpoints.stream().anyMatch(instance -> DnsRecord.addressBytes(instance.address()) != null)) {
            return RecordSet.EMPTY;
        }
        Function<ServiceInstance, @Nullable DnsRecord> aliasOf = instance -> DnsRecord.isDomainName(instance.address())
                ? DnsRecord.name(serviceSuffix, DnsRecordType.CNAME, ttlSeconds, withFinalDot(instance.address()))
                : null;
        return distinct(aliasOf, alias -> DnsQuery.normalizedName(alias.data()));
    }

    private @Nullable DnsRecord service(ServiceInstance instance, int weight, int ttlSeconds) {
        byte[] ip = DnsRecord.addressBytes(instance.address());
        if (ip == null && !DnsRecord.isDomainName(instance.address())) {
            return null;
        }
        String target = ip == null ? withFinalDot(instance.address()) : srvTarget(instance, ip);
        return DnsRecord.service(serviceSuffix, ttlSeconds, weight, instance.port(), target)
                .withAddress(DnsRecord.address(target, ttlSeconds, instance.address()));
    }

    /**
     * Returns a name that contains the address, because clients still resolve a target after its instance has left the list.
     * It also names the instance, because HAProxy gives each additional record to only one server with that target.
     */
    private String srvTarget(ServiceInstance instance, byte[] ip) {
        String host = addressName(ip, serviceSuffix);
        String name = NodeNames.prefixOf(instance) + host;
        return service.isTag().test(instance.id()) || !DnsRecord.isDomainName(name) ? host : name;
    }

    private static String addressName(byte[] ip, String serviceSuffix) {
        return NodeNames.ofAddress(ip) + serviceSuffix.substring(serviceSuffix.indexOf('.'));
    }

    /** Returns a name that leads to the instance: that of its address, if its id is also a tag. */
    static String instanceName(ServiceInstance instance, String serviceSuffix, Predicate<String> isTag) {
        byte[] ip = isTag.test(instance.id()) ? DnsRecord.addressBytes(instance.address()) : null;
        if (ip != null) {
            return addressName(ip, serviceSuffix);
        }
        String suffix = instance.site().isEmpty()
                ? serviceSuffix
                : serviceSuffix.replaceFirst("\\.", "." + instance.site() + ".");
        return instance.id() + "." + instance.service() + "." + suffix;
    }

    private static String withFinalDot(String host) {
        return host.endsWith(".") ? host : host + ".";
    }
}
