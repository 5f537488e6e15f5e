package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.adapters.dns.DnsConfig;
import dev.rollcall.agent.adapters.dns.resolve.DnsBalance;
import dev.rollcall.agent.adapters.dns.resolve.DnsZone;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the DNS flags. */
final class DnsFlags {
    private static final int DNS_PORT = 53;
    /** One day. RFC 8767 recommends a cache limit of a week; endpoints change more often. */
    private static final int MAX_TTL_SECONDS = 86_400;

    /** Docker redirects this address to a name server of its own, whatever listens on the port. */
    private static final HostPort DOCKER_NAME_SERVER = new HostPort("127.0.0.11", DNS_PORT);

    private DnsFlags() {}

    /** @param zone zone of the agent; empty for none */
    static DnsConfig read(Settings settings, String zone) throws ConfigException {
        List<HostPort> listen = settings.value(Flag.DNS_LISTEN, List.of(), DnsFlags::addresses);
        String domain = settings.value(Flag.DNS_DOMAIN, DnsZone.DEFAULT_DOMAIN, DnsFlags::domain);
        int ttl = settings.value(Flag.DNS_TTL, 0, DnsFlags::ttl);
        List<HostPort> recursors = servers(settings.get(Flag.DNS_RECURSOR), listen);
        DnsBalance balance = settings.value(Flag.DNS_BALANCE, DnsBalance.ROUND_ROBIN, text -> balance(text, zone));
        List<HostPort> fallbacks = servers(settings.get(Flag.DNS_FALLBACK), listen);
        return new DnsConfig(listen, domain, ttl, recursors, balance, fallbacks);
    }

    private static List<HostPort> servers(Settings.@Nullable Setting setting, List<HostPort> listen)
            throws ConfigException {
        Values.Reader<List<HostPort>> reader =
                text -> Settings.list(text, DnsFlags::recursor, "no name server given: expected an IP address");
        List<HostPort> servers = Settings.parse(setting, List.of(), reader);
        for (HostPort server : servers) {
            if (setting != null && listen.stream().anyMatch(own -> receives(own, server))) {
                throw setting.wrong(server + " is the --dns-listen address of this agent: use another name server");
            }
        }
        return servers;
    }

    private static DnsBalance balance(String rule, String zone) throws ConfigException {
        if (rule.equals("zone") && zone.isEmpty()) {
            throw new ConfigException("this agent has no zone to prefer: set --zone, or use the rule weight");
        }
        return switch (rule) {
            case "round-robin" -> DnsBalance.ROUND_ROBIN;
            case "weight" -> new DnsBalance(true, "");
            case "zone" -> new DnsBalance(true, zone);
            default -> throw new ConfigException("'" + rule + "' is not a rule: use round-robin, weight or zone");
        };
    }

    /** Whether a listener of this host receives the queries for a name server. */
    private static boolean receives(HostPort listener, HostPort server) {
        if (listener.port() != server.port()) {
            return false;
        }
        InetAddress own = new InetSocketAddress(listener.host(), listener.port()).getAddress();
        InetAddress target = new InetSocketAddress(server.host(), server.port()).getAddress();
        if (own == null || target == null) {
            return false;
        }
        if (!own.isAnyLocalAddress()) {
            // Packets to a wildcard address go to loopback.
            return own.equals(target) || (target.isAnyLocalAddress() && own.isLoopbackAddress());
        }
        return (own instanceof Inet6Address || target instanceof Inet4Address)
                && (target.isAnyLocalAddress() || HostAddress.isAssigned(server.host()))
                && !server.equals(DOCKER_NAME_SERVER);
    }

    private static List<HostPort> addresses(String text) throws ConfigException {
        Set<HostPort> addresses =
                new LinkedHashSet<>(Settings.list(text, DnsFlags::address, "no address given: expected address:port"));

        // A socket bound to [::] also accepts IPv4.
        addresses.removeIf(
                address -> address.host().equals("0.0.0.0") && addresses.contains(new HostPort("::", address.port())));
        return List.copyOf(addresses);
    }

    private static HostPort address(String text) throws ConfigException {
        try {
            return HostPort.parse(text);
        } catch (InvalidServiceException e) {
            throw new ConfigException(
                    "'" + text + "' is not of the form address:port, such as 0.0.0.0:8600 or [::]:8600");
        }
    }

    private static HostPort recursor(String server) throws ConfigException {
        try {
            boolean bare = NetUtil.isValidIpV4Address(server) || NetUtil.isValidIpV6Address(server);
            HostPort address = bare ? new HostPort(server, DNS_PORT) : HostPort.parse(server);
            if (NetUtil.createByteArrayFromIpAddressString(address.host()) != null) {
                return address;
            }
        } catch (InvalidServiceException e) {
            // Reported below, like a host name.
        }
        throw new ConfigException("'" + server + "' is not the IP address of a name server, such as 10.0.0.2:53");
    }

    private static String domain(String text) throws ConfigException {
        String lower = text.strip().toLowerCase(Locale.ROOT);
        String domain = lower.endsWith(".") ? lower.substring(0, lower.length() - 1) : lower;
        boolean legal = Stream.of(domain.split("\\.", -1)).allMatch(DnsLabel::isLegal);
        if (!legal || domain.length() > DnsZone.MAX_DOMAIN_LENGTH) {
            throw new ConfigException("'" + text + "' is not a domain of at most " + DnsZone.MAX_DOMAIN_LENGTH
                    + " characters, such as rollcall, consul or svc.example.com");
        }
        return domain;
    }

    private static int ttl(String text) throws ConfigException {
        int seconds = Values.seconds(text);
        if (seconds > MAX_TTL_SECONDS) {
            throw new ConfigException("'" + text + "' is too long: at most " + MAX_TTL_SECONDS / 3_600 + "h");
        }
        return seconds;
    }
}
