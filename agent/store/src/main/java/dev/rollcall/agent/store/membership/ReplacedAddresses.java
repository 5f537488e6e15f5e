package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.sqlite.AddressFile;
import dev.rollcall.storage.sqlite.AddressFile.Assignment;
import io.netty.util.NetUtil;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.SocketException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces IP addresses in an agent's URLs that its host has lost, for example after a new DHCP lease. All listeners and
 * advertised URLs of a process use one instance. Thread-safe.
 *
 * <p>An address in a flag decides which network can reach a port. Its successor is therefore a new address of the same
 * interface, family and scope, and never one that the operator could have chosen instead. Without a successor, the address
 * stays in the URLs until it returns. An address that the host never had, such as that of a NAT gateway, stays as it is.
 */
public final class ReplacedAddresses {
    private static final Logger log = LoggerFactory.getLogger(ReplacedAddresses.class);

    private final AddressFile file;
    /** The addresses that the host has or had, spelled as in the URLs. */
    private final Map<String, Assignment> assignments;

    private final Set<String> followed = new TreeSet<>();
    private final Set<String> lost = new HashSet<>();
    private final Map<String, String> replacements = new ConcurrentHashMap<>();
    private final Map<String, List<String>> listenHosts = new ConcurrentHashMap<>();
    private Map<String, Assignment> saved;

    /** Reads what an earlier start has saved in a data directory, which does not have to exist. */
    public ReplacedAddresses(Path dataDir) {
        this.file = new AddressFile(dataDir);
        this.saved = file.read();
        this.assignments = new ConcurrentHashMap<>(saved);
    }

    /** Returns the successor of an address that is lost, else the host itself. */
    public String current(String host) {
        return replacements.getOrDefault(host, host);
    }

    /** Replaces the lost addresses in URLs that are advertised. */
    public List<HttpUrl> current(Collection<HttpUrl> urls) {
        return urls.stream()
                .map(url -> url.withHost(current(url.host())))
                .distinct()
                .toList();
    }

    /**
     * Returns where a listener for this host has to be open: there, at its successor, at both or nowhere. A successor stays when
     * the address returns, because the member list may have it.
     */
    public List<String> listenHosts(String host) {
        return listenHosts.getOrDefault(host, List.of(host));
    }

    /** The successors of the addresses that are lost at this time. */
    Map<String, String> replacements() {
        return Map.copyOf(replacements);
    }

    /** Whether an interface of this host has or had this address. */
    public boolean isOwn(String host) {
        return assignments.containsKey(host);
    }

    /** Whether this host has lost an address in one of these URLs. */
    boolean haveLost(List<String> urls) {
        return urls.stream()
                .map(url -> HttpUrl.of(url).host())
                .anyMatch(host -> isOwn(host) && !HostAddress.isAssigned(host));
    }

    /** Compares the addresses among these hosts, and those of earlier calls, with the network interfaces. Blocks. */
    public synchronized void refresh(Collection<String> hosts) {
        hosts.stream().filter(HostAddress::isExternal).forEach(followed::add);
        if (followed.isEmpty()) {
            return;
        }
        try {
            Map<String, List<String>> interfaces = HostAddress.byInterface();
            followed.forEach(host -> check(host, interfaces));
        } catch (SocketException e) {
            log.debug("cannot read the network interfaces, will retry: {}", e.getMessage());
        }
    }

    private void check(String host, Map<String, List<String>> interfaces) {
        Assignment assigned = find(host, interfaces);
        Assignment last = assigned == null ? assignments.get(host) : assigned;
        if (last == null) {
            return;
        }
        List<String> available = interfaces.getOrDefault(last.interfaceName(), List.of());
        String successor = last.successor();
        if (successor == null || !available.contains(successor)) {
            successor = assigned == null ? chooseSuccessor(host, last, available) : null;
        }
        assignments.put(host, new Assignment(last.interfaceName(), last.others(), successor));

        List<String> listen = new ArrayList<>();
        // A socket works again when its address returns, unless it is link-local and so bound to an interface.
        boolean bound = listenHosts.getOrDefault(host, List.of()).contains(host)
                && (assigned != null || !parse(host).isLinkLocalAddress());
        if (bound || HostAddress.canBind(host)) {
            listen.add(host);
        }
        if (successor != null) {
            listen.add(successor);
            // The successor will be in the member list, and may be lost before the next check.
            assignments.putIfAbsent(successor, new Assignment(last.interfaceName(), last.others(), null));
        }
        listenHosts.put(host, List.copyOf(listen));

        if (assigned == null) {
            replace(host, last.interfaceName(), successor);
        } else if (lost.remove(host)) {
            replacements.remove(host);
            log.info("this host has its address {} again", host);
        }
    }

    /** Returns where an address is assigned now; null if no interface has it. */
    private @Nullable Assignment find(String host, Map<String, List<String>> interfaces) {
        String address = NetUtil.toAddressString(parse(host));
        Assignment known = assignments.get(host);
        Assignment found = null;
        for (var each : interfaces.entrySet()) {
            if (each.getValue().contains(address)) {
                if (known != null && known.interfaceName().equals(each.getKey()) && known.others() != null) {
                    return known;
                }
                List<String> others = new ArrayList<>(each.getValue());
                others.remove(address);
                found = new Assignment(each.getKey(), others, null);
            }
        }
        return found;
    }

    private static @Nullable String chooseSuccessor(String host, Assignment last, List<String> available) {
        List<String> excluded = Objects.requireNonNullElse(last.others(), List.of());
        return available.stream()
                .filter(next -> !excluded.contains(next) && haveSameScope(parse(host), parse(next)))
                .filter(HostAddress::canBind)
                .findFirst()
                .orElse(null);
    }

    private static boolean haveSameScope(InetAddress one, InetAddress other) {
        return (one instanceof Inet6Address) == (other instanceof Inet6Address)
                && isUniqueLocal(one) == isUniqueLocal(other)
                && !one.isLinkLocalAddress()
                && !other.isLinkLocalAddress();
    }

    /** Whether an address is in fc00::/7 (RFC 4193). An interface often has such an address beside changing global ones. */
    private static boolean isUniqueLocal(InetAddress address) {
        return address instanceof Inet6Address && (address.getAddress()[0] & 0xFE) == 0xFC;
    }

    private static InetAddress parse(String literal) {
        return Objects.requireNonNull(HostAddress.address(literal));
    }

    private void replace(String host, String interfaceName, @Nullable String successor) {
        String before = successor == null ? replacements.remove(host) : replacements.put(host, successor);
        if (!lost.add(host) && Objects.equals(before, successor)) {
            return;
        }
        if (successor != null) {
            log.info("this host has lost its address {}, using {} of {} instead", host, successor, interfaceName);
        } else {
            log.warn(
                    "this host has lost its address {}: its ports are unreachable until it returns or {} gets a new one; to use"
                            + " another interface, change the flags with that address, and a peer URL with 'rollcall member update'",
                    host,
                    interfaceName);
        }
    }

    /** Saves the addresses in use for the next start. The caller has locked the data directory. Blocks. */
    synchronized void save() {
        Set<String> used = new HashSet<>(followed);
        listenHosts.values().forEach(used::addAll);
        Map<String, Assignment> next = new TreeMap<>(assignments);
        next.keySet().retainAll(used);
        if (!next.equals(saved)) {
            saved = next;
            file.write(next);
        }
    }
}
