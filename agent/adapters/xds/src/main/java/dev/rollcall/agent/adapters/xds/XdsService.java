package dev.rollcall.agent.adapters.xds;

import dev.rollcall.agent.adapters.xds.XdsRequests.RefusedException;
import dev.rollcall.agent.discovery.access.Gate;
import dev.rollcall.agent.discovery.catalog.Catalog;
import dev.rollcall.agent.transport.net.HostResolver;
import dev.rollcall.agent.transport.server.CallHandler;
import dev.rollcall.agent.transport.server.CallListener;
import dev.rollcall.agent.transport.server.ServerCall;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.Targets;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.heap.HeapPool;
import dev.rollcall.storage.api.GrpcStatus;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.Context;
import io.vertx.core.Vertx;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves the xDS streams of an agent, limits their memory, and counts what their clients reject. Thread-safe. */
public final class XdsService implements CallHandler {
    private static final Logger LOG = LoggerFactory.getLogger(XdsService.class);

    private final Vertx vertx;
    private final Lookup lookup;
    private final Gate gate;
    private final Limits limits;
    private final Catalog catalog;
    private final HostResolver hosts;
    private final AtomicInteger streams = new AtomicInteger();
    private final AtomicLong bytes = new AtomicLong();
    private final LongAdder responses = new LongAdder();
    private final LongAdder rejections = new LongAdder();
    private volatile @Nullable JsonObject lastRejection;

    /**
     * @param maxBytes memory of the subscriptions of all streams
     * @param resumeMs how long a client that has reconnected keeps its lists although this agent has no instances for them
     * @param lingerMs see {@link ServiceDirectory#LINGER_MS}
     */
    public record Limits(long maxBytes, long resumeMs, long lingerMs) {
        private static final long RESUME_MS = 10_000;

        public static Limits of(long maxBytes) {
            return new Limits(maxBytes, RESUME_MS, ServiceDirectory.LINGER_MS);
        }
    }

    public XdsService(Vertx vertx, Lookup lookup, Catalog catalog, Gate gate, Limits limits) {
        this.vertx = vertx;
        this.lookup = lookup;
        this.gate = gate;
        this.limits = limits;
        this.catalog = catalog;
        this.hosts = HostResolver.ofEndpoints(vertx);
    }

    @Override
    public CallListener start(ServerCall call, Http2Headers headers) {
        call.markLongLived();
        call.closeAtDeadline();
        streams.incrementAndGet();
        Context context = vertx.getOrCreateContext();
        return new XdsStream(this, call, gate.scopeOf(call, headers), context, feedsOf(context));
    }

    /** Timers end with their context, so each has its own feeds. */
    private Feeds feedsOf(Context context) {
        Feeds feeds = context.get(this);
        if (feeds == null) {
            feeds = new Feeds(this, new ServiceDirectory(vertx, catalog, limits, gate::isAuthenticationEnabled));
            context.put(this, feeds);
        }
        return feeds;
    }

    TargetResources newFeed(List<Target> candidates) {
        List<Target> ordered =
                gate.isAuthenticationEnabled() ? Targets.ownersFirst(candidates, lookup.directory()) : candidates;
        return new TargetResources(ordered, vertx, lookup, hosts::resolveName);
    }

    public int streams() {
        return streams.get();
    }

    /** Returns an estimate of the memory of all subscriptions. */
    public long bytes() {
        return bytes.get();
    }

    public long responses() {
        return responses.sum();
    }

    /** Returns the number of NACKs. */
    public long rejections() {
        return rejections.sum();
    }

    /** @param detailed whether the reader may see the last rejection, which can quote any service */
    public JsonObject describe(boolean detailed) {
        JsonObject state = new JsonObject().put("streams", streams()).put("rejections", rejections());
        JsonObject last = lastRejection;
        return last == null || !detailed ? state : state.put("lastRejection", last);
    }

    long resumeMs() {
        return limits.resumeMs();
    }

    boolean isOutdated() {
        return lookup.freshness() != Freshness.CURRENT;
    }

    /** @throws RefusedException if the subscriptions would exceed their memory */
    void reserve(long more) {
        long total = bytes.addAndGet(more);
        if (more > 0 && (total > limits.maxBytes() || !HeapPool.ofThisProcess().admitsSubscriptions(total))) {
            bytes.addAndGet(-more);
            long fitting = total > limits.maxBytes() ? limits.maxBytes() : total - more;
            String reason = "the xDS clients of this agent follow more services than fit into " + fitting
                    + " bytes: name those that they need, or give the agent more memory";
            throw new RefusedException(GrpcStatus.RESOURCE_EXHAUSTED, reason);
        }
    }

    void responded() {
        responses.increment();
    }

    void rejected(String client, ResourceType type, String message) {
        String name = type.url().substring(type.url().lastIndexOf('.') + 1);
        lastRejection =
                JsonObject.of("time", Instant.now().toString(), "client", client, "type", name, "message", message);
        rejections.increment();
        LOG.warn("xds: client {} rejected a {} and keeps its last one (NACK): {}", client, name, message);
    }

    void ended(long reservedBytes) {
        bytes.addAndGet(-reservedBytes);
        streams.decrementAndGet();
    }
}
