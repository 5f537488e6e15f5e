package dev.rollcall.agent.server.join;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.model.ServiceInstance;
import io.netty.util.NetUtil;
import java.net.Inet4Address;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes an instance on the bridge of another host whose subnet this host uses for a bridge too, as all hosts of Docker do. A
 * connection to its address reaches a local container, so a probe that succeeds proves nothing. Used by one thread.
 */
public final class LocalBridges implements Predicate<ServiceInstance> {
    private static final long REFRESH_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final String ownAddress;
    private final String ownSeenAs;
    private @Nullable List<Subnet> subnets;
    private long readNanos;

    /** An IPv4 address of an interface, and the length of its prefix. */
    record Subnet(String address, int prefixLength) {
        boolean contains(String other) {
            return HostAddress.address(other) instanceof Inet4Address
                    && (numberOf(address) ^ numberOf(other)) >>> (Integer.SIZE - prefixLength) == 0;
        }

        /** Docker and Podman give the host the first address of a bridge. */
        boolean isGateway() {
            return (numberOf(address) & ((1L << (Integer.SIZE - prefixLength)) - 1)) == 1;
        }

        private static long numberOf(String literal) {
            return HostAddress.address(literal) instanceof Inet4Address ip
                    ? Integer.toUnsignedLong(NetUtil.ipv4AddressToInt(ip))
                    : 0;
        }
    }

    /**
     * @param ownAddress the address of this agent
     * @param ownSeenAs see {@link MemberDiscovery#seenAs}
     */
    public LocalBridges(String ownAddress, String ownSeenAs) {
        this.ownAddress = ownAddress;
        this.ownSeenAs = ownSeenAs;
    }

    @Override
    public boolean test(ServiceInstance instance) {
        String seenAs = instance.details().attributes().seenAs();
        return !seenAs.isEmpty() && hides(instance.address(), seenAs, subnets(), ContainerNat.HERE);
    }

    boolean hides(String address, String seenAs, List<Subnet> local, ContainerNat place) {
        boolean mayBeOfThisHost = seenAs.equals(address)
                || seenAs.equals(ownSeenAs)
                || local.stream().anyMatch(subnet -> subnet.address().equals(seenAs));
        // A load balancer in front of the members also translates, so the agent's own subnet is a bridge only in a
        // container.
        boolean inContainer = !ownSeenAs.isEmpty() && (place == ContainerNat.DOCKER || address.equals(ownAddress));
        return !mayBeOfThisHost
                && HostAddress.isOfContainerBridge(address)
                && local.stream()
                        .filter(subnet -> subnet.contains(address))
                        .anyMatch(subnet -> subnet.contains(ownAddress) ? inContainer : subnet.isGateway());
    }

    private List<Subnet> subnets() {
        if (subnets == null || System.nanoTime() - readNanos > REFRESH_NANOS) {
            readNanos = System.nanoTime();
            subnets = read();
        }
        return subnets;
    }

    private static List<Subnet> read() {
        try {
            return NetworkInterface.networkInterfaces()
                    .flatMap(each -> each.getInterfaceAddresses().stream())
                    .filter(each -> each.getAddress() instanceof Inet4Address)
                    .map(each -> new Subnet(each.getAddress().getHostAddress(), each.getNetworkPrefixLength()))
                    .toList();
        } catch (SocketException unknown) {
            return List.of();
        }
    }
}
