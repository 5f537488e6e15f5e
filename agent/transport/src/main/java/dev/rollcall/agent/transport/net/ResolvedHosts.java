package dev.rollcall.agent.transport.net;

import io.netty.util.NetUtil;
import io.vertx.core.Future;
import java.net.InetAddress;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The IP addresses of the host names of one service, for clients that reject names. A name keeps its address while that is
 * among its records, and while lookups fail. Not thread-safe.
 */
public final class ResolvedHosts {
    /** All services share the few threads of the resolver, which a slow name server blocks. */
    private static final int MAX_RUNNING = 3;

    private final Consumer<String> warnings;
    private final Function<String, Future<List<InetAddress>>> resolver;
    private final Runnable onChange;
    private final Map<String, Host> hosts = new HashMap<>();
    private final Set<String> waiting = new LinkedHashSet<>();
    private int lookups;

    private static final class Host {
        private @Nullable InetAddress address;
        private boolean tried;
        private boolean running;
        private boolean failing;
    }

    /** @param resolver completes later, on the caller's event loop or under its lock */
    public ResolvedHosts(
            Consumer<String> warnings, Function<String, Future<List<InetAddress>>> resolver, Runnable onChange) {
        this.warnings = warnings;
        this.resolver = resolver;
        this.onChange = onChange;
    }

    /** Whether an address is a host name and not an IP address. */
    public static boolean isName(String address) {
        return address.indexOf(':') < 0 && !NetUtil.isValidIpV4Address(address);
    }

    /** Parses an IP address. Returns null if it is invalid or has a scope, which holds on one host only. */
    public static @Nullable InetAddress literal(String address) {
        return address.indexOf('%') < 0 ? HostAddress.address(address) : null;
    }

    /** Looks up the new names among these addresses, and forgets all others. Returns whether a name is new. */
    public boolean follow(Collection<String> addresses) {
        Set<String> names = new HashSet<>();
        addresses.stream().filter(ResolvedHosts::isName).forEach(names::add);
        hosts.keySet().retainAll(names);
        waiting.retainAll(names);
        names.removeAll(hosts.keySet());
        for (String name : names) {
            Host host = new Host();
            hosts.put(name, host);
            lookUp(name, host);
        }
        return !names.isEmpty();
    }

    /** Looks up all names again. */
    public void refresh() {
        hosts.forEach(this::lookUp);
    }

    public boolean isEmpty() {
        return hosts.isEmpty();
    }

    /** Whether the first lookup of a name has not ended. */
    public boolean isPending() {
        return hosts.values().stream().anyMatch(host -> !host.tried);
    }

    /** Returns null for a name that has never had an address. */
    public @Nullable InetAddress addressOf(String name) {
        Host host = hosts.get(name);
        return host == null ? null : host.address;
    }

    private void lookUp(String name, Host host) {
        if (host.running) {
            return;
        }
        if (lookups == MAX_RUNNING) {
            waiting.add(name);
            return;
        }
        lookups++;
        host.running = true;
        resolver.apply(name).onComplete(found -> {
            boolean changed = !host.tried;
            host.running = false;
            host.tried = true;
            if (found.failed() && !host.failing) {
                warnings.accept("cannot resolve " + name + " (" + found.cause().getMessage() + "), "
                        + (host.address == null ? "so its instance is left out" : "keeping its last address"));
            } else if (found.succeeded()
                    && (host.address == null || !found.result().contains(host.address))) {
                host.address = found.result().get(0);
                changed = true;
            }
            host.failing = found.failed();
            lookups--;
            waiting.stream().findFirst().ifPresent(next -> {
                waiting.remove(next);
                lookUp(next, Objects.requireNonNull(hosts.get(next)));
            });
            if (changed) {
                onChange.run();
            }
        });
    }
}
