package dev.rollcall.agent.adapters.dns;

import dev.rollcall.agent.adapters.dns.resolve.DnsAnswer;
import dev.rollcall.agent.adapters.dns.resolve.DnsQuery;
import dev.rollcall.agent.adapters.dns.resolve.DnsResponse;
import dev.rollcall.registry.model.HostPort;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.handler.codec.dns.DnsResponseCode;
import java.net.InetSocketAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards queries for other zones to other name servers and returns their responses unchanged. Each query uses its own
 * socket, and therefore a random port, and a random id. A response is accepted only from the queried server and with
 * the same id and question.
 *
 * <p>Equal queries share one forwarded query. That also ends a forwarding loop: the query that returns to this agent
 * waits for the original one instead of being sent again.
 */
final class Forwarder {
    /** Maximum number of queries that wait for a name server; each may use a socket. */
    static final int MAX_PENDING = 256;

    /** Three attempts fit into the usual client timeout of 5 s. */
    static final int ATTEMPT_TIMEOUT_MS = 1_500;

    private static final Logger LOG = LoggerFactory.getLogger(Forwarder.class);
    private static final int MIN_ATTEMPTS = 3;

    private final String flag;
    private final ForwardedQuery.Route route;
    private final DnsMetrics metrics;
    private final AtomicInteger pending = new AtomicInteger();

    // Confined to the event loop.
    private final LoopProbes probes = new LoopProbes();
    private final Map<Key, SharedQuery> inFlight = new HashMap<>();
    /**
     * Queries that have just timed out (RFC 9520). They are not forwarded, because a server in a loop may repeat one after
     * the original has ended. Each was in flight for a timeout, which limits their number.
     */
    private final Set<Key> timedOut = new HashSet<>();

    /** Receives the response, or null if no server responded. */
    interface Outcome {
        void complete(@Nullable ByteBuf response);
    }

    /** The parts of a query that the response depends on. */
    private record Key(String name, int type, int dnsClass, int flags, boolean edns, boolean dnssecOk, boolean tcp) {
        static Key of(DnsQuery query, boolean tcp) {
            DnsQuery.Edns edns = query.edns();
            int dnsClass = query.question()[query.question().length - 1];
            int flags = query.flags() & ForwardedQuery.DNSSEC_FLAGS;
            boolean dnssecOk = edns != null && edns.dnssecOk();
            return new Key(query.name(), query.type().intValue(), dnsClass, flags, edns != null, dnssecOk, tcp);
        }
    }

    /** @param flag names the servers in the log */
    Forwarder(EventLoop loop, String flag, List<HostPort> servers, int attemptTimeoutMs, DnsMetrics metrics) {
        this.flag = flag;
        List<InetSocketAddress> addresses = servers.stream()
                .map(server -> new InetSocketAddress(server.host(), server.port()))
                .toList();
        int attempts = Math.max(MIN_ATTEMPTS, servers.size());
        this.route = new ForwardedQuery.Route(loop, new SecureRandom(), addresses, attempts, attemptTimeoutMs);
        this.metrics = metrics;
    }

    int pending() {
        return pending.get();
    }

    /**
     * Forwards a query. The response buffer is released after {@code outcome} returns. Thread-safe.
     *
     * @param tcp whether to try TCP first; over UDP, servers such as Consul omit records without marking the response
     */
    void forward(DnsQuery query, boolean tcp, Outcome outcome) {
        if (pending.getAndUpdate(count -> Math.min(count + 1, MAX_PENDING)) == MAX_PENDING) {
            metrics.forwardingRefused.increment();
            outcome.complete(null);
            return;
        }
        route.loop()
                .execute(() -> start(query, tcp, response -> {
                    pending.decrementAndGet();
                    outcome.complete(response);
                }));
    }

    private void start(DnsQuery query, boolean tcp, Outcome outcome) {
        Key key = Key.of(query, tcp);
        if (timedOut.contains(key) || probes.returned(query)) {
            outcome.complete(null);
            return;
        }
        SharedQuery shared = inFlight.computeIfAbsent(key, missing -> new SharedQuery(key, query));
        shared.outcomes.add(outcome);
        if (shared.outcomes.size() == 1) {
            new ForwardedQuery(route, query, tcp, shared::attemptTimedOut, shared::complete).tryNext();
        }
    }

    /** A query in flight and the clients that wait for it. */
    private final class SharedQuery {
        private final Key key;
        private final DnsQuery query;
        private final List<Outcome> outcomes = new ArrayList<>();
        private boolean hadTimeout;

        SharedQuery(Key key, DnsQuery query) {
            this.key = key;
            this.query = query;
        }

        void attemptTimedOut(InetSocketAddress server) {
            hadTimeout = true;
            probes.send(route, server, query);
        }

        void complete(@Nullable ByteBuf response) {
            inFlight.remove(key);
            if (response == null) {
                LOG.warn("no name server of {} responds to a forwarded DNS query", flag);
            }
            if (response == null && hadTimeout) {
                timedOut.add(key);
                long holdMs = (long) route.attempts() * route.timeoutMs();
                var unused = route.loop().schedule(() -> timedOut.remove(key), holdMs, TimeUnit.MILLISECONDS);
            }
            outcomes.forEach(outcome -> outcome.complete(response));
        }
    }

    /**
     * Writes the response of another server for the client. If it exceeds the limit, writes an empty truncated
     * response.
     */
    static void write(DnsQuery query, ByteBuf response, int limit, ByteBuf out) {
        int start = out.writerIndex();
        if (response.readableBytes() <= limit) {
            out.writeBytes(response, response.readerIndex(), response.readableBytes());
            // The question of a shared query may differ in upper and lower case.
            out.setBytes(start + ForwardedQuery.HEADER_BYTES, query.question());
        } else {
            DnsAnswer empty = DnsAnswer.error(DnsResponseCode.NOERROR, query.name(), query.type());
            DnsResponse.write(query, empty, true, limit, out);
            out.setByte(start + 2, out.getByte(start + 2) | 0x02);
        }
        out.setShort(start, query.id());
    }
}
