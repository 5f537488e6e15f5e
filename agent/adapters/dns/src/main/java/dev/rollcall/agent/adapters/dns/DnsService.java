package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.resolve.DnsAnswer;
import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.adapters.dns.resolve.DnsResolver;
import dev.rollcall.agent.adapters.dns.resolve.DnsResponse;
import dev.rollcall.agent.adapters.dns.resolve.DnsZone;
import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.registry.model.SiteDirectory;
import io.netty.buffer.ByteBuf;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.netty.util.concurrent.EventExecutor;
import io.vertx.core.Future;
import java.net.InetSocketAddress;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Resolves DNS queries of all listeners, from the endpoint table or through the forwarder. Thread-safe. */
final class DnsService {
    /** Offset of the number of answers in the header of a message. */
    private static final int ANSWER_COUNT_AT = 6;

    private static final DnsRecordType NO_RECORDS = DnsRecordType.valueOf(10);

    private final DnsZone zone;
    private final @Nullable Forwarder forwarder;
    private final @Nullable Forwarder fallback;
    private final DnsMetrics metrics;
    private volatile Supplier<SiteDirectory> sites = () -> SiteDirectory.of("");
    private volatile @Nullable DnsResolver resolver;
    private volatile DnsAccess access = DnsAccess.OPEN;
    /** The part of {@link #resolver} that the listeners show. */
    private volatile @Nullable DnsResolver ofListeners;

    /** Receives the response to a query. */
    interface ResponseHandler {
        /**
         * Called exactly once, on any thread, possibly before {@link #handle} returns.
         *
         * @param ttlSeconds how long the response may be cached
         */
        void send(ByteBuf response, int ttlSeconds);

        /** Returns a handler that calls another one only on the event loop of its socket, to which its state is confined. */
        static ResponseHandler on(EventExecutor loop, ResponseHandler confined) {
            return (response, ttlSeconds) -> {
                if (loop.inEventLoop()) {
                    confined.send(response, ttlSeconds);
                    return;
                }
                try {
                    loop.execute(() -> confined.send(response, ttlSeconds));
                } catch (RejectedExecutionException closed) {
                    response.release();
                }
            };
        }
    }

    private record Request(DnsQuery query, int limit, ByteBuf out, ResponseHandler handler, long startNanos) {}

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
    void serve(DnsResolver table, Supplier<SiteDirectory> known, DnsAccess shown) {
        sites = known;
        access = shown;
        resolver = table;
        ofListeners = shown.readable() == null ? table : table.restrictedTo(shown.readable());
    }

    /**
     * Resolves a query of a listener, whose client has no credentials.
     *
     * @param limit maximum size of the response in bytes
     * @param out buffer that the response is appended to
     */
    void handle(DnsQuery query, InetSocketAddress client, int limit, ByteBuf out, ResponseHandler handler) {
        DnsResolver table = ofListeners;
        boolean concealed = query.type().equals(DnsRecordType.TXT)
                && !access.showsMetadata().test(client.getAddress().isLoopbackAddress());
        handle(new Request(query, limit, out, handler, System.nanoTime()), table, concealed);
    }

    /** Resolves a query over HTTP, from the services that its caller may read. */
    void handle(DnsQuery query, ReadScope scope, ByteBuf out, ResponseHandler handler) {
        DnsResolver table = resolver;
        Request request = new Request(query, DnsResponse.MAX_TCP_BYTES, out, handler, System.nanoTime());
        handle(request, table == null ? null : table.of(scope, false), false);
    }

    /** Like the other method for HTTP, if the table in memory has records for a query. Otherwise nothing is sent or counted. */
    void handleDirectly(DnsQuery query, ReadScope scope, ByteBuf out, ResponseHandler handler) {
        DnsResolver table = resolver;
        if (table == null
                || !table.isLoaded()
                || !zone.contains(query.name())
                || zone.isOfOtherCluster(query.name(), sites.get())) {
            return;
        }
        Request request = new Request(query, DnsResponse.MAX_TCP_BYTES, out, handler, System.nanoTime());
        DnsAnswer answer = resolve(table.of(scope, true), query, false, true).result();
        // Other servers may add to the rest.
        if (answer != null && answer.alias() == null && !isUnknown(answer)) {
            respond(request, answer);
        }
    }

    /** @param concealed whether the query asks for metadata that its client does not get */
    private void handle(Request request, @Nullable DnsResolver table, boolean concealed) {
        DnsQuery query = request.query;
        if (fallback != null && isValid(query) && zone.isOfOtherCluster(query.name(), sites.get())) {
            forward(fallback, request, null);
            return;
        }
        Future<@Nullable DnsAnswer> answer = resolve(table, query, concealed, isStream(request.limit));
        if (answer.isComplete()) {
            resolved(request, answer.result());
        } else {
            answer.onSuccess(late -> resolved(request, late));
        }
    }

    private void resolved(Request request, @Nullable DnsAnswer answer) {
        DnsQuery query = request.query;
        Forwarder recursor = query.recursionDesired() ? forwarder : null;
        if (answer == null && recursor != null) {
            forward(recursor, request, null);
            return;
        }
        if (fallback != null && answer != null && isValid(query) && zone.contains(query.name()) && isUnknown(answer)) {
            forward(fallback, request, answer.code().equals(DnsResponseCode.NXDOMAIN) ? null : answer);
            return;
        }
        DnsAnswer local = answer == null ? error(query, DnsResponseCode.REFUSED) : answer;
        String host = local.alias();
        if (host == null || zone.contains(host) || recursor == null) {
            respond(request, local);
            return;
        }
        // Resolve the CNAME here, because stub resolvers do not follow it.
        recursor.forward(query.withName(host), isStream(request.limit), response -> {
            DnsAnswer complete = response == null ? local : local.withAddresses(response);
            respond(request, complete);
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
    private void forward(Forwarder servers, Request request, @Nullable DnsAnswer own) {
        DnsQuery query = request.query;
        ByteBuf out = request.out;
        int start = out.writerIndex();
        servers.forward(query, isStream(request.limit), response -> {
            if (response == null || (own != null && response.getShort(response.readerIndex() + ANSWER_COUNT_AT) == 0)) {
                respond(request, own != null ? own : error(query, DnsResponseCode.SERVFAIL));
                return;
            }
            Forwarder.write(query, response, request.limit, out);
            int code = out.getUnsignedByte(start + 3) & 0xF;
            metrics.responded(query.type(), DnsResponseCode.valueOf(code), System.nanoTime() - request.startNanos);
            // The records contain their own TTLs, and HTTP caches need none.
            request.handler.send(out, 0);
        });
    }

    private void respond(Request request, DnsAnswer answer) {
        if (DnsResponse.write(request.query, answer, forwarder != null, request.limit, request.out)) {
            metrics.truncated.increment();
        }
        metrics.responded(request.query.type(), answer.code(), System.nanoTime() - request.startNanos);
        request.handler.send(request.out, answer.ttlSeconds());
    }

    /** Counts a message without a response. */
    void dropped() {
        metrics.dropped.increment();
    }

    private Future<@Nullable DnsAnswer> resolve(
            @Nullable DnsResolver table, DnsQuery query, boolean concealed, boolean complete) {
        if (!isValid(query)) {
            return Future.succeededFuture(error(query, query.code()));
        }
        if (table == null) {
            return Future.succeededFuture(zone.contains(query.name()) ? error(query, DnsResponseCode.SERVFAIL) : null);
        }
        // No name has records of the type NULL, so the answer is that of a name without metadata.
        return table.lookUp(query.name(), concealed ? NO_RECORDS : query.type(), complete);
    }

    private static DnsAnswer error(DnsQuery query, DnsResponseCode code) {
        return DnsAnswer.error(code, query.name(), query.type());
    }
}
