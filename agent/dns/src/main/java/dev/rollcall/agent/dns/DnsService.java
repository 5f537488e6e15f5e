package dev.rollcall.agent.dns;

import dev.rollcall.registry.dns.DnsAnswer;
import dev.rollcall.registry.dns.DnsQuery;
import dev.rollcall.registry.dns.DnsResolver;
import dev.rollcall.registry.dns.DnsResponse;
import dev.rollcall.registry.dns.DnsZone;
import dev.rollcall.registry.model.SiteDirectory;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.vertx.core.Future;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Resolves DNS queries of all listeners, from the endpoint table or through the forwarder. Thread-safe. */
final class DnsService {
    /** Offset of the number of answers in the header of a message. */
    private static final int ANSWER_COUNT_AT = 6;

    private final DnsZone zone;
    private final @Nullable Forwarder forwarder;
    private final @Nullable Forwarder fallback;
    private final DnsMetrics metrics;
    private volatile Supplier<SiteDirectory> sites = () -> SiteDirectory.of("");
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

    /**
     * @param forwarder resolves names of other zones; null to refuse them
     * @param fallback resolves names of this zone that have no endpoints here; null for none
     */
    DnsService(DnsZone zone, @Nullable Forwarder forwarder, @Nullable Forwarder fallback, DnsMetrics metrics) {
        this.fallback = fallback;
        this.zone = zone;
        this.forwarder = forwarder;
        this.metrics = metrics;
    }

    /** Starts to resolve service names from an endpoint table. Before that, queries for these names fail. */
    void serve(DnsResolver table, Supplier<SiteDirectory> known) {
        sites = known;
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
        if (fallback != null && isValid(query) && zone.isOfOtherCluster(query.name(), sites.get())) {
            forward(fallback, query, null, limit, out, handler, startNanos);
            return;
        }
        Future<@Nullable DnsAnswer> answer = resolve(query, isStream(limit));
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
            forward(Objects.requireNonNull(forwarder), query, null, limit, out, handler, startNanos);
            return;
        }
        if (fallback != null && answer != null && isValid(query) && zone.contains(query.name()) && isUnknown(answer)) {
            DnsAnswer own = answer.code().equals(DnsResponseCode.NXDOMAIN) ? null : answer;
            forward(fallback, query, own, limit, out, handler, startNanos);
            return;
        }
        DnsAnswer local = answer == null ? error(query, DnsResponseCode.REFUSED) : answer;
        String host = local.alias();
        if (host == null || zone.contains(host) || !forward || forwarder == null) {
            respond(query, local, limit, out, handler, startNanos);
            return;
        }
        // Resolve the CNAME here, because stub resolvers do not follow it.
        forwarder.forward(query.withName(host), isStream(limit), response -> {
            DnsAnswer complete = response == null ? local : local.withAddresses(response);
            respond(query, complete, limit, out, handler, startNanos);
        });
    }

    /** Most services have no AAAA or TXT records, so an empty answer of these types says nothing about their endpoints. */
    private static boolean isUnknown(DnsAnswer answer) {
        return !answer.code().equals(DnsResponseCode.NOERROR)
                || (answer.answers().isEmpty()
                        && (answer.type().equals(DnsRecordType.A)
                                || answer.type().equals(DnsRecordType.SRV)));
    }

    /** Whether the client uses TCP or HTTP, and so expects all records. */
    private static boolean isStream(int limit) {
        return limit == DnsResponse.MAX_TCP_BYTES;
    }

    private static boolean isValid(DnsQuery query) {
        return query.code().equals(DnsResponseCode.NOERROR);
    }

    /** @param own the answer unless the other server has records; null to pass on any response */
    private void forward(
            Forwarder servers,
            DnsQuery query,
            @Nullable DnsAnswer own,
            int limit,
            ByteBuf out,
            ResponseHandler handler,
            long startNanos) {
        int start = out.writerIndex();
        servers.forward(query, isStream(limit), response -> {
            if (response == null || (own != null && response.getShort(response.readerIndex() + ANSWER_COUNT_AT) == 0)) {
                DnsAnswer answer = own != null ? own : error(query, DnsResponseCode.SERVFAIL);
                respond(query, answer, limit, out, handler, startNanos);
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
        if (!isValid(query)) {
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
