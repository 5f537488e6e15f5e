package dev.rollcall.agent.dns;

import dev.rollcall.registry.dns.DnsAnswer;
import dev.rollcall.registry.dns.DnsQuery;
import dev.rollcall.registry.dns.DnsResolver;
import dev.rollcall.registry.dns.DnsResponse;
import dev.rollcall.registry.dns.DnsZone;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.vertx.core.Future;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Resolves DNS queries of all listeners, from the endpoint table or through the forwarder. Thread-safe. */
final class DnsService {
    private final DnsZone zone;
    private final @Nullable Forwarder forwarder;
    private final DnsMetrics metrics;
    private volatile @Nullable DnsResolver resolver;

    /** Receives the response to a query. */
    interface ResponseHandler {
        /**
         * Called exactly once, on any thread, possibly before {@link #handle} returns.
         *
         * @param ttlSeconds how long the response may be cached
         */
        void send(ByteBuf response, int ttlSeconds);
    }

    /** @param forwarder resolves names of other zones; null to refuse them */
    DnsService(DnsZone zone, @Nullable Forwarder forwarder, DnsMetrics metrics) {
        this.zone = zone;
        this.forwarder = forwarder;
        this.metrics = metrics;
    }

    /** Starts to resolve service names from an endpoint table. Before that, queries for these names fail. */
    void serve(DnsResolver table) {
        resolver = table;
    }

    /**
     * Resolves a query.
     *
     * @param limit maximum size of the response in bytes
     * @param out buffer that the response is appended to
     */
    void handle(DnsQuery query, int limit, ByteBuf out, ResponseHandler handler) {
        long startNanos = System.nanoTime();
        Future<@Nullable DnsAnswer> answer = resolve(query, limit == DnsResponse.MAX_TCP_BYTES);
        if (answer.isComplete()) {
            resolved(query, answer.result(), limit, out, handler, startNanos);
        } else {
            answer.onSuccess(late -> resolved(query, late, limit, out, handler, startNanos));
        }
    }

    private void resolved(
            DnsQuery query,
            @Nullable DnsAnswer answer,
            int limit,
            ByteBuf out,
            ResponseHandler handler,
            long startNanos) {
        boolean forward = forwarder != null && query.recursionDesired();
        if (answer == null && forward) {
            forward(query, limit, out, handler, startNanos);
            return;
        }
        DnsAnswer local = answer == null ? error(query, DnsResponseCode.REFUSED) : answer;
        String host = local.alias();
        if (host == null || zone.contains(host) || !forward || forwarder == null) {
            respond(query, local, limit, out, handler, startNanos);
            return;
        }
        // Resolve the CNAME here, because stub resolvers do not follow it.
        forwarder.forward(query.withName(host), response -> {
            DnsAnswer complete = response == null ? local : local.withAddresses(response);
            respond(query, complete, limit, out, handler, startNanos);
        });
    }

    private void forward(DnsQuery query, int limit, ByteBuf out, ResponseHandler handler, long startNanos) {
        int start = out.writerIndex();
        Objects.requireNonNull(forwarder).forward(query, response -> {
            if (response == null) {
                respond(query, error(query, DnsResponseCode.SERVFAIL), limit, out, handler, startNanos);
                return;
            }
            Forwarder.write(query, response, limit, out);
            int code = out.getUnsignedByte(start + 3) & 0xF;
            metrics.responded(query.type(), DnsResponseCode.valueOf(code), System.nanoTime() - startNanos);
            // The records contain their own TTLs, and HTTP caches need none.
            handler.send(out, 0);
        });
    }

    private void respond(
            DnsQuery query, DnsAnswer answer, int limit, ByteBuf out, ResponseHandler handler, long startNanos) {
        if (DnsResponse.write(query, answer, forwarder != null, limit, out)) {
            metrics.truncated.increment();
        }
        metrics.responded(query.type(), answer.code(), System.nanoTime() - startNanos);
        handler.send(out, answer.ttlSeconds());
    }

    /** Counts a message without a response. */
    void dropped() {
        metrics.dropped.increment();
    }

    private Future<@Nullable DnsAnswer> resolve(DnsQuery query, boolean complete) {
        if (!query.code().equals(DnsResponseCode.NOERROR)) {
            return Future.succeededFuture(error(query, query.code()));
        }
        DnsResolver table = resolver;
        if (table == null) {
            return Future.succeededFuture(zone.contains(query.name()) ? error(query, DnsResponseCode.SERVFAIL) : null);
        }
        return table.lookUp(query.name(), query.type(), complete);
    }

    private static DnsAnswer error(DnsQuery query, DnsResponseCode code) {
        return DnsAnswer.error(code, query.name(), query.type());
    }
}
