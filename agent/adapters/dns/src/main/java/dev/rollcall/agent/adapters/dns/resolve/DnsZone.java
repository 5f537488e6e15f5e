package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.registry.model.EmptyReason;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteDirectory;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Resolves the names of one domain, such as {@code rollcall.}, in the lists of a query. The result depends
 * only on these lists and the question; cached data only saves time.
 *
 * <p>Names of services and instances resolve only to endpoints that may receive traffic. A name without such endpoints exists but has no records.
 * So does every name that has names below it (RFC 8020). Names in {@code service.<site>.<domain>} are those of that site.
 */
public final class DnsZone {
    /** Default domain. */
    public static final String DEFAULT_DOMAIN = "rollcall";

    /** Maximum length of the domain, so that any instance name fits into 255 bytes. */
    public static final int MAX_DOMAIN_LENGTH = 100;

    private static final String SERVICE = "service";

    /** The services of an address whose tags a reverse query reads. Each may have to be loaded. */
    private static final int MAX_REVERSE_LOOKUPS = 16;

    private static final int MAX_ALIASES = 8;
    /** Maximum number of labels in the name of a service. Each can cost a lookup in the store. */
    private static final int MAX_NAME_LABELS = 6;

    private final String domain;
    private final String serverName;
    private final String serviceSuffix;
    private final EndpointGroup noEndpoints;
    /** Stands for endpoints that the table may have left out, because of its memory limit. */
    private final EndpointGroup unknown;

    private final ServiceNamesCache services;
    private volatile List<String> serverAddresses = List.of();

    /**
     * A DNS question.
     *
     * @param name in lower case, with the final dot
     * @param rotation number of positions by which the answers are rotated
     */
    record Question(QueryData data, String name, DnsRecordType type, int ttlSeconds, int rotation) {}

    /** @param domain in lower case, without the final dot */
    public DnsZone(String domain, DnsBalance balance) {
        this.domain = domain + ".";
        this.serverName = "ns." + this.domain;
        this.serviceSuffix = SERVICE + "." + this.domain;
        this.noEndpoints = new EndpointGroup(List.of(), serviceSuffix);
        this.unknown = new EndpointGroup(List.of(), serviceSuffix);
        this.services = new ServiceNamesCache(serviceSuffix, balance);
    }

    /** Sets the IP addresses of this name server, which its NS record refers to. Thread-safe. */
    public void setServerAddresses(List<String> addresses) {
        serverAddresses = List.copyOf(addresses);
    }

    /** Whether a name belongs to this domain. */
    public boolean contains(String name) {
        int at = name.length() - domain.length();
        return name.regionMatches(true, at, domain, 0, domain.length()) && (at == 0 || name.charAt(at - 1) == '.');
    }

    /**
     * Completes an abbreviated name: {@code orders} means {@code orders.service.rollcall.}. A name with a final dot is
     * complete.
     */
    String complete(String name) {
        if (name.endsWith(".") && name.length() > 1) {
            return name;
        }
        String withFinalDot = name.endsWith(".") ? name : name + ".";
        return contains(withFinalDot) || ReverseNames.isReverse(withFinalDot)
                ? withFinalDot
                : withFinalDot + serviceSuffix;
    }

    /** Resolves a question; null if the name is neither in this domain nor the reverse name of a known address. */
    @Nullable
    DnsAnswer answer(Question question) {
        return contains(question.name())
                ? followAliases(question, answerForward(question), MAX_ALIASES)
                : answerReverse(question);
    }

    /**
     * Follows CNAMEs within this domain: the address of an instance may be a name of this domain, which no other server
     * can resolve.
     */
    private DnsAnswer followAliases(Question question, DnsAnswer answer, int aliases) {
        String host = answer.alias();
        String name = host == null ? "" : DnsQuery.normalizedName(host);
        if (aliases == 0 || !contains(name)) {
            return answer;
        }
        Question next =
                new Question(question.data(), name, question.type(), question.ttlSeconds(), question.rotation());
        DnsAnswer target = followAliases(next, answerForward(next), aliases - 1);
        return target.answers().stream().anyMatch(dnsRecord -> dnsRecord.type().equals(question.type()))
                ? answer.withTarget(target)
                : answer;
    }

    private @Nullable DnsAnswer answerReverse(Question question) {
        String address = ReverseNames.address(question.name());
        List<ServiceInstance> instances =
                address == null ? List.of() : question.data().at(address);
        if (instances.isEmpty()) {
            return null;
        }
        List<ServiceInstance> named = question.type().equals(DnsRecordType.PTR) ? instances : List.of();
        Map<String, @Nullable ServiceNames> known = new HashMap<>();
        named.stream()
                .map(ServiceInstance::service)
                .distinct()
                .limit(MAX_REVERSE_LOOKUPS)
                .forEach(name -> known.put(name, services.get(question.data(), name)));
        List<DnsRecord> names = EndpointGroup.onDemand(named, instance -> {
            ServiceNames service = known.get(instance.service());
            String target =
                    EndpointGroup.instanceName(instance, serviceSuffix, id -> service != null && service.isTag(id));
            return DnsRecord.name(question.name(), DnsRecordType.PTR, question.ttlSeconds(), target);
        });
        return existing(question, question.name(), new RecordSet(names));
    }

    private DnsAnswer answerForward(Question question) {
        String name = question.name();
        if (name.equals(domain)) {
            return existing(question, domain, new RecordSet(apexRecords(question)));
        }
        if (name.equals(serverName)) {
            return existing(question, domain, new RecordSet(serverRecords(question.ttlSeconds(), question.type())));
        }
        List<String> labels = labels(name);
        int kind = NodeNames.kindAt(labels);
        int datacenter = kind < 0 ? datacenterAt(labels) : kind + 1;
        EndpointGroup group = null;
        boolean named = datacenter < labels.size();
        if (question.data().enter(named ? labels.get(datacenter) : "")) {
            group = kind < 0 ? group(question.data(), labels.subList(0, datacenter)) : host(question, labels, kind);
        }
        if (group == unknown) {
            return DnsAnswer.error(DnsResponseCode.SERVFAIL, name, question.type());
        }
        // Any single label may be a datacenter. NXDOMAIN for it would stop resolvers that minimise query names.
        if (group == null && labels.size() > 1) {
            return new DnsAnswer(
                    DnsResponseCode.NXDOMAIN,
                    name,
                    question.type(),
                    List.of(),
                    0,
                    authority(question, domain),
                    question.data().missing);
        }
        RecordSet found = group == null
                ? RecordSet.EMPTY
                : group.records(question.type(), question.ttlSeconds(), question.rotation());
        return existing(question, domain, found, group == null ? null : group.whyEmpty());
    }

    private List<String> labels(String name) {
        return List.of(name.substring(0, name.length() - domain.length() - 1).split("\\.", -1));
    }

    /** Whether a name of this domain is in an unknown datacenter, or is one of the servers. Another Consul knows these better. */
    public boolean isOfOtherCluster(String name, SiteDirectory sites) {
        if (!contains(name) || name.equals(domain) || name.equals(serverName)) {
            return false;
        }
        List<String> labels = labels(name);
        int kind = NodeNames.kindAt(labels);
        int datacenter = kind < 0 ? datacenterAt(labels) : kind + 1;
        int service = labels.lastIndexOf(SERVICE);
        boolean named = datacenter > 0 && datacenter < labels.size();
        return (named && !sites.knows(labels.get(datacenter)))
                || (service > 0 && labels.get(service - 1).equals(QueryData.SERVERS));
    }

    /** A host has no port, and so no SRV record. */
    private @Nullable EndpointGroup host(Question question, List<String> labels, int kind) {
        if (kind == 0) {
            return noEndpoints;
        }
        List<ServiceInstance> found = NodeNames.find(question.data(), labels, kind);
        if (found.isEmpty()) {
            return null;
        }
        List<String> prefix = NodeNames.prefix(labels, kind);
        if (prefix.size() > 1 && question.type().equals(DnsRecordType.TXT)) {
            return instance(question.data(), prefix);
        }
        return question.type().equals(DnsRecordType.SRV) ? noEndpoints : new EndpointGroup(found, serviceSuffix);
    }

    /** Returns the instance that the target of an SRV record names; no endpoint if it is gone. */
    private EndpointGroup instance(QueryData data, List<String> prefix) {
        boolean knownSite = data.enter(prefix.size() > 2 ? prefix.get(2) : "");
        EndpointGroup group = knownSite ? group(data, List.of(prefix.get(0), prefix.get(1), SERVICE)) : null;
        return group == null ? noEndpoints : group;
    }

    /** Whether a name of this domain contains its address, which therefore needs no list. */
    boolean containsAddress(String name) {
        if (!contains(name) || name.equals(domain)) {
            return false;
        }
        List<String> labels = labels(name);
        return NodeNames.isAddress(labels, NodeNames.kindAt(labels));
    }

    private List<DnsRecord> apexRecords(Question question) {
        int ttl = question.ttlSeconds();
        if (question.type().equals(DnsRecordType.SOA)) {
            return List.of(authority(question, domain));
        }
        if (question.type().equals(DnsRecordType.NS)) {
            List<DnsRecord> addresses = serverRecords(ttl, null);
            DnsRecord server = DnsRecord.name(domain, DnsRecordType.NS, ttl, serverName);
            return List.of(server.withAddress(addresses.isEmpty() ? null : addresses.get(0)));
        }
        return List.of();
    }

    /** Returns the index of the final {@code <datacenter>} or {@code <datacenter>.dc}; the size if there is none. */
    private static int datacenterAt(List<String> labels) {
        int last = labels.size() - 1;
        boolean afterService = last > 0 && labels.get(last - 1).equals(SERVICE);
        String label = labels.get(last);
        if (endsWithPort(labels) || label.equals(SERVICE) || (label.startsWith("_") && !afterService)) {
            return labels.size();
        }
        boolean afterProtocol = last > 0 && labels.get(last - 1).startsWith("_");
        return last > 0 && label.equals("dc") && !afterService && !afterProtocol ? last - 1 : last;
    }

    /** Whether labels end with Consul's {@code service.<port>.port}, or are a name above that. */
    private static boolean endsWithPort(List<String> labels) {
        int last = labels.size() - 1;
        return last >= 0
                && labels.get(last).equals(ServiceNames.PORT)
                && (last < 2 || labels.get(last - 2).equals(SERVICE));
    }

    /** Returns the endpoints for the labels before the datacenter; null if the name does not exist. */
    private @Nullable EndpointGroup group(QueryData data, List<String> labels) {
        int port = Math.max(0, labels.size() - 2);
        return endsWithPort(labels) ? group(data, labels.subList(0, port), labels.get(port)) : group(data, labels, "");
    }

    /** @param port empty for the default port */
    private @Nullable EndpointGroup group(QueryData data, List<String> labels, String port) {
        int last = labels.size() - 1;
        if (last < 0 || (last == 0 && labels.get(0).equals(SERVICE))) {
            return noEndpoints;
        }
        if (!labels.get(last).equals(SERVICE)) {
            // As in Consul, the form of RFC 2782 does not need the label "service".
            return protocolEndpoints(data, labels, port);
        }
        String name = labels.get(last - 1);
        EndpointGroup byProtocol = name.startsWith("_") ? protocolEndpoints(data, labels.subList(0, last), port) : null;
        if (byProtocol != null && byProtocol != noEndpoints) {
            return byProtocol;
        }
        int first = last - 1;
        ServiceNames service = services.get(data, name);
        // A name may have dots. The shortest one wins, so that a service v1.web cannot answer for a tag of web.
        while (service == null
                && first > Math.max(0, last - MAX_NAME_LABELS)
                && !name.startsWith("_")
                && !isIncomplete(data, name)) {
            name = labels.get(--first) + "." + name;
            service = services.get(data, name);
        }
        service = atPort(data, service, port, ServiceNames.namesPort(labels.subList(0, first)));
        EndpointGroup group = service == null ? null : service.below(labels.subList(0, first));
        return group == null && byProtocol != null ? byProtocol : unlessLeftOut(data, name, group);
    }

    /**
     * Also notes what is missing, should the name not exist.
     *
     * @param portFollows whether the remaining labels name a port
     */
    private static @Nullable ServiceNames atPort(
            QueryData data, @Nullable ServiceNames service, String port, boolean portFollows) {
        if (service == null) {
            data.missing = EmptyReason.Kind.NOT_REGISTERED;
            return null;
        }
        ServiceNames found = port.isEmpty() ? service : service.port(port);
        data.missing = found == null || portFollows ? EmptyReason.Kind.NO_SUCH_PORT : EmptyReason.Kind.NO_SUCH_SUBSET;
        return found;
    }

    /** Resolves {@code _orders._tcp} (RFC 2782). */
    private @Nullable EndpointGroup protocolEndpoints(QueryData data, List<String> labels, String port) {
        String protocol = labels.get(labels.size() - 1);
        if (!protocol.startsWith("_") || !labels.get(0).startsWith("_")) {
            return null;
        }
        if (labels.size() == 1) {
            return protocol.equals(ServiceNames.TCP) || data.hasTag(protocol.substring(1)) ? noEndpoints : null;
        }
        String name = String.join(".", labels.subList(0, labels.size() - 1)).substring(1);
        ServiceNames service = atPort(data, services.get(data, name), port, false);
        return unlessLeftOut(data, name, service == null ? null : service.protocol(protocol));
    }

    /** An incomplete list of a service does not show that a name is missing or has no endpoints. */
    private @Nullable EndpointGroup unlessLeftOut(QueryData data, String label, @Nullable EndpointGroup group) {
        boolean none = group == null || group.isEmpty();
        return none && isIncomplete(data, label) ? unknown : group;
    }

    private static boolean isIncomplete(QueryData data, String label) {
        return data.service(ServiceNamesCache.service(label)).incomplete();
    }

    /** Returns the addresses of this name server; of all types if {@code type} is null. */
    private List<DnsRecord> serverRecords(int ttlSeconds, @Nullable DnsRecordType type) {
        List<DnsRecord> records = new ArrayList<>();
        for (String literal : serverAddresses) {
            DnsRecord address = DnsRecord.address(serverName, ttlSeconds, literal);
            if (address != null && (type == null || address.type().equals(type))) {
                records.add(address);
            }
        }
        return records;
    }

    private DnsRecord authority(Question question, String owner) {
        long serial = question.data().serial;
        return DnsRecord.startOfAuthority(owner, question.ttlSeconds(), serverName, "hostmaster." + domain, serial);
    }

    /** Returns the answer for an existing name, which may have no records of the requested type. */
    private DnsAnswer existing(Question question, String zone, RecordSet found) {
        return existing(question, zone, found, null);
    }

    private DnsAnswer existing(Question question, String zone, RecordSet found, EmptyReason.@Nullable Kind whyEmpty) {
        List<DnsRecord> records = found.records();
        List<DnsRecord> answers = question.type().equals(DnsRecordType.ANY) && records.isEmpty()
                ? List.of(DnsRecord.any(domain, question.ttlSeconds()))
                : records;
        int first = found.first(question.rotation());
        DnsRecord authority = answers.isEmpty() ? authority(question, zone) : null;
        return new DnsAnswer(
                DnsResponseCode.NOERROR, question.name(), question.type(), answers, first, authority, whyEmpty);
    }
}
