package dev.rollcall.agent.xds;

import dev.rollcall.registry.model.Instance;
import io.vertx.core.Future;
import java.net.InetAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The IP addresses of the host names of one service, because xDS clients reject names. A name keeps its address while that is
 * among its records, and while lookups fail. Confined to one event loop.
 */
final class ResolvedHosts {
    private static final Logger LOG = LoggerFactory.getLogger(ResolvedHosts.class);

    /** All services share the four threads of the resolver, which a slow name server blocks. */
    private static final int MAX_RUNNING = 3;

    private final String service;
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

    /** @param resolver completes later, on the caller's event loop */
    ResolvedHosts(String service, Function<String, Future<List<InetAddress>>> resolver, Runnable onChange) {
        this.service = service;
        this.resolver = resolver;
        this.onChange = onChange;
    }

    /** Looks up the new names among these instances, and forgets those of other instances. */
    void follow(List<Instance> instances) {
        Set<String> names = new HashSet<>();
        for (Instance instance : instances) {
            if (Assignments.needsLookup(instance)) {
                names.add(instance.address());
            }
        }
        hosts.keySet().retainAll(names);
        waiting.retainAll(names);
        for (String name : names) {
            Host host = new Host();
            if (hosts.putIfAbsent(name, host) == null) {
                lookUp(name, host);
            }
        }
    }

    void refresh() {
        hosts.forEach(this::lookUp);
    }

    boolean isEmpty() {
        return hosts.isEmpty();
    }

    /** Whether the first lookup of a name has not ended. */
    boolean isPending() {
        return hosts.values().stream().anyMatch(host -> !host.tried);
    }

    @Nullable
    InetAddress addressOf(String name) {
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
                LOG.warn(
                        "xds: service {}: cannot resolve {} ({}), {}",
                        service,
                        name,
                        found.cause().getMessage(),
                        host.address == null ? "so its instance is left out" : "keeping its last address");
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
