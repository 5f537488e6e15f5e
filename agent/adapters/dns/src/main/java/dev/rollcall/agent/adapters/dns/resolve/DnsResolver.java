package dev.rollcall.agent.adapters.dns.resolve;

import dev.rollcall.agent.discovery.access.ReadScope;
import dev.rollcall.agent.discovery.catalog.names.NameCatalog;
import dev.rollcall.registry.core.table.Lookup;
import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.core.table.records.Freshness;
import io.netty.handler.codec.dns.DnsRecordType;
import io.netty.handler.codec.dns.DnsResponseCode;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Resolves DNS questions from the current endpoint table. Thread-safe, never blocks. */
public final class DnsResolver {
    private static final int STALE_TTL_SECONDS = 5;
    private static final int ROTATION_SLOTS = 1_024;
    /** The answer for a larger service may be too long for a direct route, and would be computed twice. */
    private static final int MAX_DIRECT_ENDPOINTS = 32;

    private final DnsZone zone;
    private final Lookup lookup;
    private final NameCatalog catalog;
    private final int ttlSeconds;
    /**
     * Rotation counters per question, indexed by hash. With a single counter, clients that alternate A and AAAA queries
     * would see only half of the endpoints first.
     */
    private final AtomicIntegerArray rotations;

    private final BiFunction<String, String, Future<Lookup.Found>> services;

    /** Null if this resolver is restricted. */
    private final @Nullable DnsResolver inMemory;

    public DnsResolver(DnsZone zone, Lookup lookup, NameCatalog catalog, int ttlSeconds) {
        this.zone = zone;
        this.lookup = lookup;
        this.catalog = catalog;
        this.ttlSeconds = ttlSeconds;
        this.rotations = new AtomicIntegerArray(ROTATION_SLOTS);
        this.services = (site, name) -> lookup.site(site).find(name);
        // A question that is asked of both must advance no rotation twice.
        this.inMemory = new DnsResolver(this, new AtomicIntegerArray(ROTATION_SLOTS), new NoNames(), this::findSmall);
    }

    private Future<Lookup.Found> findSmall(String site, String name) {
        Lookup.Found found =
                lookup.site(site).holds(name) ? lookup.site(site).find(name).result() : null;
        return found != null && found.view().routed().endpoints().size() <= MAX_DIRECT_ENDPOINTS
                ? Future.succeededFuture(found)
                : NoNames.never();
    }

    private DnsResolver(
            DnsResolver all,
            AtomicIntegerArray rotations,
            NameCatalog catalog,
            BiFunction<String, String, Future<Lookup.Found>> services) {
        this.zone = all.zone;
        this.lookup = all.lookup;
        this.ttlSeconds = all.ttlSeconds;
        this.rotations = rotations;
        this.catalog = catalog;
        this.services = services;
        this.inMemory = null;
    }

    /** Returns a resolver in which the services that a test refuses do not exist. Where the test fails, the answer is SERVFAIL. */
    public DnsResolver restrictedTo(Function<String, Future<Boolean>> readable) {
        return new DnsResolver(
                this,
                rotations,
                new ReadableNames(catalog, readable),
                (site, name) -> readable.apply(name)
                        .compose(shown -> shown
                                ? services.apply(site, name)
                                : Future.succeededFuture(new Lookup.Found(
                                        ServiceView.of(name, 0, List.of()), new Lookup.Version(0, 0, 0), false))));
    }

    /**
     * Returns the resolver for a request over HTTP.
     *
     * @param direct whether it loads nothing, so that an answer never completes unless its services are small and in memory
     */
    public DnsResolver of(ReadScope scope, boolean direct) {
        DnsResolver all = direct ? Objects.requireNonNull(inMemory, "restricted already") : this;
        return scope.isOpen() ? all : all.restrictedTo(scope::allows);
    }

    /** Whether the table has its first list. */
    public boolean isLoaded() {
        return lookup.version() != null;
    }

    /** Resolves a name that may be abbreviated: {@code orders} means {@code orders.service.rollcall.}. Never fails. */
    public Future<DnsAnswer> lookUpShort(String name, DnsRecordType type) {
        String complete = zone.complete(DnsQuery.normalizedName(name));
        return lookUp(complete, type, true)
                .map(answer -> answer != null ? answer : DnsAnswer.error(DnsResponseCode.REFUSED, complete, type));
    }

    /**
     * Resolves a question, as soon as its lists are in memory. Never fails.
     *
     * @param name in lower case, with the final dot
     * @param complete whether the client gets the complete response, as over TCP. Such queries have their own rotation
     *     counters: a client that repeats each truncated UDP query over TCP would otherwise never see half of the
     *     endpoints first
     * @return null if the name is neither in the domain nor the reverse name of a known address
     */
    public Future<@Nullable DnsAnswer> lookUp(String name, DnsRecordType type, boolean complete) {
        Lookup.Version version = lookup.version();
        if (version == null && !zone.containsAddress(name)) {
            DnsAnswer unavailable = unavailable(name, type);
            return unavailable == null
                    ? Future.succeededFuture()
                    : lookup.awaitStart()
                            .compose(
                                    started -> lookUp(name, type, complete),
                                    none -> Future.succeededFuture(unavailable));
        }
        int question = 31 * name.hashCode() + type.intValue();
        int rotation = rotations.getAndIncrement(Math.floorMod(complete ? question : ~question, ROTATION_SLOTS));
        QueryData data = new QueryData(services, lookup.directory(), catalog, version == null ? 0 : version.index());
        int ttl = lookup.freshness() != Freshness.CURRENT ? Math.max(ttlSeconds, STALE_TTL_SECONDS) : ttlSeconds;
        return answer(new DnsZone.Question(data, name, type, ttl, rotation));
    }

    private Future<@Nullable DnsAnswer> answer(DnsZone.Question question) {
        try {
            DnsAnswer answer = zone.answer(question);
            if (answer != null && answer.whyEmpty() != null) {
                lookup.noteEmpty(question.data().asked, answer.whyEmpty());
            }
            return Future.succeededFuture(answer);
        } catch (QueryData.Pending pending) {
            return pending.list.transform(list -> list.succeeded()
                    ? answer(question)
                    : Future.succeededFuture(unavailable(question.name(), question.type())));
        }
    }

    private @Nullable DnsAnswer unavailable(String name, DnsRecordType type) {
        return zone.contains(name) ? DnsAnswer.error(DnsResponseCode.SERVFAIL, name, type) : null;
    }
}
