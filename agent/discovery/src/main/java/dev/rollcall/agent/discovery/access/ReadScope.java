package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.http.request.ApiRequest;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Future;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The services that a request may read. Each call uses the current rights, because a request can last for hours. Failures are
 * {@link RejectedException}s.
 */
public final class ReadScope {
    static final long RECHECK_MS = 1_000;

    /** The interval while authentication is disabled. {@link #isOutdated} holds back changes meanwhile. */
    private static final long DISABLED_RECHECK_MS = 3_000;

    /** The scope of callers that may read everything, whatever the store says. */
    public static final ReadScope OPEN =
            new ReadScope(null, new Gate.Request(Caller.AGENT, true, false, () -> "", () -> {}), () -> true);

    private final @Nullable Gate gate;
    private final Gate.Request request;
    private final BooleanSupplier over;
    private final boolean beganUnchecked;
    /** The rights of a request that ends at once; null if they have to be asked for each time. */
    private final @Nullable Future<Rights> fixed;

    private volatile Rights lastSelected = GrantedRights.NONE;

    /** @param gate null for {@link #OPEN} */
    ReadScope(@Nullable Gate gate, Gate.Request request, BooleanSupplier over) {
        this(gate, request, over, null);
    }

    ReadScope(@Nullable Gate gate, Gate.Request request, BooleanSupplier over, @Nullable Future<Rights> fixed) {
        this.fixed = fixed;
        this.gate = gate;
        this.request = request;
        this.over = over;
        this.beganUnchecked = gate != null && !request.isTrusted() && !gate.isAuthenticationEnabled();
    }

    /** Returns the scope of a request that has passed {@link Gate#identifyLookup}. */
    public static ReadScope of(ApiRequest http) {
        return Objects.requireNonNullElse(http.attached(ReadScope.class), OPEN);
    }

    /** Whether the request gets all services or none, so that no list has to be filtered. */
    public boolean isOpen() {
        return gate == null || !gate.filters(request);
    }

    /** Whether authentication was enabled after a request of another host began. Its stream must send nothing more. */
    public boolean isOutdated() {
        return beganUnchecked && Objects.requireNonNull(gate).isAuthenticationEnabled();
    }

    /** Reads a service if the request may. */
    public <T> Future<T> read(String service, Supplier<Future<T>> read) {
        return gate == null
                ? read.get()
                : rights(gate)
                        .compose(rights -> gate.require(request, rights, Rights.Action.READ, List.of(service)))
                        .compose(permitted -> read.get());
    }

    /** Fails unless the request may read a service. */
    public Future<Void> require(String service) {
        return read(service, Future::succeededFuture);
    }

    /** Returns the {@link Target#candidates} that the request may read. Without any, it fails for the one with the shortest name. */
    public Future<List<Target>> readable(List<Target> candidates) {
        if (isOpen()) {
            return Future.succeededFuture(candidates);
        }
        Target last = candidates.get(candidates.size() - 1);
        Supplier<Future<List<Target>>> lastAlone = () -> require(last.service()).map(List.of(last));
        return candidates.size() == 1
                ? lastAlone.get()
                : filter(candidates, Target::service)
                        .compose(some -> some.isEmpty() ? lastAlone.get() : Future.succeededFuture(some));
    }

    public Future<Boolean> allows(String service) {
        return ask(rights -> rights.allows(Rights.Action.READ, service));
    }

    public Future<Boolean> coversAll() {
        return ask(rights -> rights.coversAll(Rights.Action.READ));
    }

    /** Returns the elements whose service the request may read; the same list if it may read all services. */
    public <T> Future<List<T>> filter(List<T> elements, Function<T, String> service) {
        return coversAll()
                .compose(all -> all
                        ? Future.succeededFuture(elements)
                        : ask(rights -> rights.filter(Rights.Action.READ, elements, service)));
    }

    /** Returns a test of these services, on the caller's event loop. */
    public Future<Predicate<String>> select(Supplier<Collection<String>> services) {
        if (gate == null) {
            return Future.succeededFuture(service -> true);
        }
        return VertxEventLoop.completeOn(gate.vertx.getOrCreateContext(), ask(rights -> {
            lastSelected = rights;
            return rights.coversAll(Rights.Action.READ)
                    .compose(all -> all
                            ? Future.succeededFuture(service -> true)
                            : rights.select(Rights.Action.READ, services.get()));
        }));
    }

    /** Counts and logs that the request has asked for a service that {@link #select} has left out. */
    public void noteDenial(String service) {
        var unused = Objects.requireNonNull(gate).denial(request, lastSelected, Rights.Action.READ, service);
    }

    private Future<Rights> rights(Gate of) {
        return fixed != null ? fixed : of.readRights(request);
    }

    private <T> Future<T> ask(Function<Rights, Future<T>> question) {
        return gate == null
                ? question.apply(GrantedRights.UNLIMITED)
                : rights(gate).compose(question).recover(cause -> Future.failedFuture(gate.failure(request, cause)));
    }

    /**
     * Repeats a check until the response ends, so that a revoked permission ends an open request too.
     *
     * @param revoked runs once, if the check fails
     */
    public void recheck(Supplier<Future<?>> check, Runnable revoked) {
        if (gate == null) {
            return;
        }
        gate.vertx.setTimer(beganUnchecked ? DISABLED_RECHECK_MS : RECHECK_MS, id -> {
            if (over.getAsBoolean()) {
                return;
            }
            if (isOutdated()) {
                revoked.run();
            } else if (beganUnchecked) {
                recheck(check, revoked);
            } else {
                (isOpen() ? coversAll() : check.get())
                        .<Void>mapEmpty()
                        .recover(this::unlessUnanswered)
                        .onComplete(valid -> recheck(check, revoked), cause -> revoked.run());
            }
        });
    }

    /** A question that the store has not answered revokes nothing, as long as the credentials count as valid. */
    private Future<Void> unlessUnanswered(Throwable cause) {
        return gate != null && cause instanceof RejectedException rejected && rejected.status() == 503
                ? gate.readRights(request).mapEmpty()
                : Future.failedFuture(cause);
    }
}
