package dev.rollcall.agent.discovery.catalog.hazelcast;

import com.hazelcast.cluster.Address;
import com.hazelcast.instance.AddressPicker;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.DefaultNodeContext;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.Joiner;
import com.hazelcast.internal.server.Server;
import com.hazelcast.internal.server.tcp.LocalAddressRegistry;
import com.hazelcast.internal.server.tcp.ServerSocketRegistry;
import com.hazelcast.internal.server.tcp.TcpServerContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Node context for a Hazelcast member that opens no socket. The default one always binds a port through which any local
 * process could read its data, and no setting prevents that. These interfaces are not public API and change between
 * versions. The version is therefore pinned, and a test checks that there are no sockets.
 */
final class OfflineNodeContext extends DefaultNodeContext {
    @Override
    public AddressPicker createAddressPicker(Node node) {
        return new FixedAddress();
    }

    @Override
    public Joiner createJoiner(Node node) {
        return new LoneMember(node, System.currentTimeMillis());
    }

    @Override
    public Server createServer(Node node, ServerSocketRegistry sockets, LocalAddressRegistry addresses) {
        return new OfflineServer(new TcpServerContext(node, node.getNodeEngine()));
    }

    /** Provides the address that a member requires as an identifier; nothing listens on it. */
    private static final class FixedAddress implements AddressPicker {
        private final Address address = new Address(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));

        @Override
        public void pickAddress() {}

        @Override
        public Address getBindAddress(EndpointQualifier qualifier) {
            return address;
        }

        @Override
        public Address getPublicAddress(EndpointQualifier qualifier) {
            return address;
        }

        @Override
        public Map<EndpointQualifier, Address> getPublicAddressMap() {
            return Map.of(EndpointQualifier.MEMBER, address);
        }

        @Override
        public Map<EndpointQualifier, Address> getBindAddressMap() {
            return getPublicAddressMap();
        }

        @Override
        public @Nullable ServerSocketChannel getServerSocketChannel(EndpointQualifier qualifier) {
            return null;
        }

        @Override
        public Map<EndpointQualifier, ServerSocketChannel> getServerSocketChannels() {
            return Map.of();
        }
    }

    /** Never searches for other members. */
    private record LoneMember(Node node, long startTime) implements Joiner {

        @Override
        public void join() {
            node.getClusterService().getClusterJoinManager().setThisMemberAsMaster();
        }

        @Override
        public void searchForOtherClusters() {}

        @Override
        public long getStartTime() {
            return startTime;
        }

        @Override
        public void setTargetAddress(Address address) {}

        @Override
        public void reset() {}

        @Override
        public String getType() {
            return "none";
        }

        @Override
        public void blacklist(Address address, boolean permanent) {}

        @Override
        public boolean unblacklist(Address address) {
            return false;
        }

        @Override
        public boolean isBlacklisted(Address address) {
            return false;
        }
    }
}
