package dev.rollcall.agent.member.membership;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.net.HostAddress;
import dev.rollcall.storage.sqlite.AddressFile;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Replaces IP addresses in a member's URLs that its host has lost, for example after a new DHCP lease, on a VPN, or
 * when a machine resumes in another network. An address that the host never had, such as that of a NAT gateway, stays
 * as it is.
 */
final class ReplacedAddresses {
    private static final Logger log = LoggerFactory.getLogger(ReplacedAddresses.class);

    private final AddressFile file;
    private Map<String, String> interfaces;
    private volatile Map<String, String> replacements = Map.of();

    ReplacedAddresses(AddressFile file) {
        this.file = file;
        this.interfaces = file.read();
    }

    /** Replaces the lost addresses in these URLs. Any thread. */
    List<HttpUrl> current(Collection<HttpUrl> urls) {
        Map<String, String> now = replacements;
        return urls.stream()
                .map(url -> url.withHost(now.getOrDefault(url.host(), url.host())))
                .distinct()
                .toList();
    }

    /** Whether this host has lost an address in one of these URLs. */
    boolean haveLost(List<String> urls) {
        return urls.stream()
                .map(url -> HttpUrl.of(url).host())
                .anyMatch(host -> interfaces.containsKey(host) && !HostAddress.isAssigned(host));
    }

    /**
     * Checks the addresses of the host. Blocks, not thread-safe.
     *
     * @param used URLs of this member
     * @param members hosts of the other members, for the route to them
     * @return whether {@link #current} has changed
     */
    boolean refresh(Collection<HttpUrl> used, Collection<String> members) {
        Map<String, String> had = new TreeMap<>();
        Map<String, String> lost = new HashMap<>();
        for (String address : used.stream().map(HttpUrl::host).distinct().toList()) {
            String before = interfaces.get(address);
            Optional<String> now =
                    HostAddress.isLoopback(address) ? Optional.empty() : HostAddress.interfaceOf(address);
            now.or(() -> Optional.ofNullable(before)).ifPresent(name -> had.put(address, name));
            if (now.isEmpty() && before != null) {
                findReplacement(address, before, members).ifPresent(next -> {
                    lost.put(address, next);
                    // The new address will be in the URLs, and may be lost before the next check.
                    had.put(next, HostAddress.interfaceOf(next).orElse(before));
                });
            }
        }
        if (!had.equals(interfaces)) {
            interfaces = had;
            file.write(had);
        }
        boolean changed = !lost.equals(replacements);
        replacements = Map.copyOf(lost);
        return changed;
    }

    private Optional<String> findReplacement(String address, String interfaceName, Collection<String> members) {
        String last = replacements.get(address);
        if (last != null && HostAddress.isAssigned(last)) {
            return Optional.of(last);
        }
        Optional<String> next = members.stream()
                .map(HostAddress::localAddressFor)
                .flatMap(Optional::stream)
                .findFirst()
                .or(() -> HostAddress.ofInterface(interfaceName))
                .or(HostAddress::ofDefaultRoute);
        next.ifPresent(found -> log.info("this host has lost its address {}, using {} instead", address, found));
        return next.or(() -> Optional.ofNullable(last));
    }
}
