package dev.rollcall.agent.catalog.hazelcast;

import com.hazelcast.cluster.Address;
import com.hazelcast.instance.AddressPicker;
import com.hazelcast.instance.EndpointQualifier;
import com.hazelcast.instance.impl.DefaultNodeContext;
import com.hazelcast.instance.impl.Node;
import com.hazelcast.internal.cluster.Joiner;
import com.hazelcast.internal.server.NetworkStats;
import com.hazelcast.internal.server.Server;
import com.hazelcast.internal.server.ServerConnectionManager;
import com.hazelcast.internal.server.tcp.LocalAddressRegistry;
import com.hazelcast.internal.server.tcp.ServerSocketRegistry;
import com.hazelcast.internal.server.tcp.TcpServerContext;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Node context for a Hazelcast member that opens no socket. The default one always binds a port through which any local
 * process could read its data, and no setting prevents that. These interfaces are not public API and change between
 * versions. The version is therefore pinned, and a test checks that there are no sockets.
 */
final class OfflineNodeContext extends DefaultNodeContext {

    /** Provides the address that a member requires as an identifier; nothing listens on it. */
    @Override
    public AddressPicker createAddressPicker(Node node) {
        Address address = new Address(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
        return new NullObject<>(AddressPicker.class)
                .returns(() -> address, "getBindAddress", "getPublicAddress")
                .returns(() -> Map.of(EndpointQualifier.MEMBER, address), "getBindAddressMap", "getPublicAddressMap")
                .create();
    }

    /** Never searches for other members. */
    @Override
    public Joiner createJoiner(Node node) {
        long startTime = System.currentTimeMillis();
        return new NullObject<>(Joiner.class)
                .runs(() -> node.getClusterService().getClusterJoinManager().setThisMemberAsMaster(), "join")
                .returns(() -> startTime, "getStartTime")
                .returns(() -> "none", "getType")
                .create();
    }

    /** Replaces the network layer with one that never has any connections. */
    @Override
    public Server createServer(Node node, ServerSocketRegistry sockets, LocalAddressRegistry addresses) {
        TcpServerContext context = new TcpServerContext(node, node.getNodeEngine());
        AtomicBoolean live = new AtomicBoolean();
        ServerConnectionManager connections = new NullObject<>(ServerConnectionManager.class)
                .returns(node::getServer, "getServer")
                .returns(new NullObject<>(NetworkStats.class)::create, "getNetworkStats")
                .create();
        return new NullObject<>(Server.class)
                .returns(() -> context, "getContext")
                .returns(() -> connections, "getConnectionManager")
                .returns(live::get, "isLive")
                .runs(() -> live.set(true), "start")
                .runs(() -> live.set(false), "stop", "shutdown")
                .create();
    }

    /** Implements an interface. A method without a given behaviour does nothing, and returns an empty value or null. */
    private static final class NullObject<T> implements InvocationHandler {
        private static final Map<Class<?>, Object> EMPTY = Map.ofEntries(
                Map.entry(boolean.class, false),
                Map.entry(long.class, 0L),
                Map.entry(Collection.class, List.of()),
                Map.entry(List.class, List.of()),
                Map.entry(Map.class, Map.of()));

        private final Class<T> type;
        private final Map<String, Supplier<?>> results = new HashMap<>();
        private final Map<String, Runnable> effects = new HashMap<>();

        NullObject(Class<T> type) {
            this.type = type;
        }

        NullObject<T> returns(Supplier<?> result, String... methods) {
            List.of(methods).forEach(method -> results.put(method, result));
            return this;
        }

        NullObject<T> runs(Runnable effect, String... methods) {
            List.of(methods).forEach(method -> effects.put(method, effect));
            return this;
        }

        T create() {
            return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, this));
        }

        @Override
        public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
            if (method.isDefault()) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            if (method.getDeclaringClass() == Object.class) {
                return method.getName().equals("equals") ? proxy == arguments[0] : method.invoke(this);
            }
            effects.getOrDefault(method.getName(), () -> {}).run();
            Supplier<?> result = results.get(method.getName());
            return result == null ? EMPTY.get(method.getReturnType()) : result.get();
        }
    }
}
