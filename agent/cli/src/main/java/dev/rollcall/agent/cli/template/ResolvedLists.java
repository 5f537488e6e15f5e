package dev.rollcall.agent.cli.template;

import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.net.ResolvedHosts;
import dev.rollcall.client.syntax.Authority;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Replaces the host names in lists with IP addresses. nginx and HAProxy reject a whole file for one name that they cannot
 * resolve, so one instance could otherwise stop the updates of all services. Thread-safe.
 */
final class ResolvedLists implements AutoCloseable {
    private static final int THREADS = 16;
    private static final int REFRESH_SECONDS = 10;

    private final Map<String, ResolvedHosts> services = new HashMap<>();
    private final ScheduledExecutorService threads =
            Executors.newScheduledThreadPool(THREADS, new DefaultThreadFactory("resolver", true));
    private final Consumer<String> report;
    private final Runnable changed;

    @SuppressWarnings("FutureReturnValueIgnored") // close ends the task
    ResolvedLists(Consumer<String> report, Runnable changed) {
        this.report = report;
        this.changed = changed;
        threads.scheduleWithFixedDelay(this::refresh, REFRESH_SECONDS, REFRESH_SECONDS, TimeUnit.SECONDS);
    }

    /**
     * Returns the instances that have an IP address.
     *
     * @param timeout how long to wait for the lookups of new names
     */
    synchronized List<Object> of(String service, List<Object> list, Duration timeout) {
        ResolvedHosts hosts = services.computeIfAbsent(
                service,
                name -> new ResolvedHosts(warning -> report.accept(name + ": " + warning), this::lookUp, changed));
        if (hosts.follow(list.stream().map(ResolvedLists::address).toList())) {
            await(hosts, timeout);
            if (hosts.isPending()) {
                report.accept(service + ": instances are left out until the name server responds");
            }
        }
        List<Object> resolved = new ArrayList<>();
        for (Object instance : list) {
            String host = address(instance);
            InetAddress address = ResolvedHosts.isName(host) ? hosts.addressOf(host) : ResolvedHosts.literal(host);
            if (address != null) {
                resolved.add(at(instance, NetUtil.toAddressString(address)));
            }
        }
        return resolved;
    }

    private static String address(Object instance) {
        return String.valueOf(((Map<?, ?>) instance).get("address"));
    }

    private static Object at(Object instance, String address) {
        Map<Object, Object> fields = new TreeMap<>((Map<?, ?>) instance);
        fields.put("address", address);
        fields.put("hostport", new Authority(address, (int) Objects.requireNonNull(fields.get("port"))).toString());
        return fields;
    }

    private synchronized void await(ResolvedHosts hosts, Duration timeout) {
        long end = System.nanoTime() + timeout.toNanos();
        try {
            while (hosts.isPending() && end - System.nanoTime() > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private Future<List<InetAddress>> lookUp(String name) {
        Promise<List<InetAddress>> lookup = Promise.promise();
        threads.execute(() -> {
            try {
                complete(lookup, Future.succeededFuture(HostResolver.lookUp(name)));
            } catch (IOException e) {
                complete(lookup, Future.failedFuture(e));
            }
        });
        return lookup.future();
    }

    private synchronized <T> void complete(Promise<T> lookup, AsyncResult<T> result) {
        lookup.handle(result);
        notifyAll();
    }

    private synchronized void refresh() {
        services.values().forEach(ResolvedHosts::refresh);
    }

    /** Forgets the names of all other services. */
    synchronized void retain(Set<String> used) {
        services.keySet().retainAll(used);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
