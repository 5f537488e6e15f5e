package dev.rollcall.registry.core.imports.sites;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.MovedPrefix;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.core.table.StandaloneTable;
import dev.rollcall.registry.core.table.records.Freshness;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Reads another site into a table. The table limits what the site can make this one hold, and treats a mass loss or a restore
 * as it does a local one. Confined to its loop.
 *
 * <pre>
 * Connecting -- connected --> Listing -- listed --> Listed
 * Listed     -- verify    --> Foreign -- verify --> Connecting
 * any state  -- close     --> Closed
 * </pre>
 */
final class SiteReader {
    /** A long list is as old as its first page, until the probe that follows it within this time. */
    private static final long FIRST_PROBE_MS = 10_000;

    /** A cluster can get its name at any time. */
    private static final long REREAD_MS = 5_000;

    private final SiteImporters shared;
    private final EventLoop loop;
    private final String site;
    private final SiteLink link;
    private final Consumer<Set<String>> onChange;
    private final Runnable onListed;
    private final Future<SiteImporters.Connection> connection;

    private State state = new Connecting();
    /** The table of a few services lacks the site's directory, so that is read apart, if the credentials allow it. */
    private SiteDirectory lastRead = SiteDirectory.of("");

    /** The history of the table when {@link #lastRead} was requested. A new one can be that of another cluster. */
    private long readGeneration;

    private long readMs;
    private Future<?> reading = Future.succeededFuture();

    private sealed interface State {}

    /** The connection is being opened, or that has failed. */
    private record Connecting() implements State {}

    private record Listing(StandaloneTable table) implements State {}

    /** The table has had a complete list, and reconnects by itself. */
    private record Listed(StandaloneTable table, long sinceMs) implements State {}

    /** Another cluster has responded. The table is never copied again, because it could keep those instances as suspects. */
    private record Foreign(StandaloneTable table, LinkProblem problem) implements State {}

    private record Closed() implements State {}

    /** @param onChange gets the services that have changed */
    SiteReader(SiteImporters shared, String site, SiteLink link, Consumer<Set<String>> onChange, Runnable onListed) {
        this.shared = shared;
        this.loop = shared.loop;
        this.site = site;
        this.link = link;
        this.onChange = onChange;
        this.onListed = onListed;
        this.connection = shared.options.connector().apply(link);
        connection.onSuccess(opened -> loop.run(() -> connected(opened.store())));
    }

    /** Returns an unused key that the credentials of a link may read, also if they cover only its services. */
    static String readableKey(SiteLink link) {
        return link.services().isEmpty()
                ? SiteDirectory.PREFIX
                : InstanceRecord.instanceKey(link.services().get(0), "..");
    }

    private void connected(KeyValue store) {
        if (!(state instanceof Connecting)) {
            return;
        }
        KeyValue readOnly = new MovedPrefix(store, SiteDirectory.PREFIX, readableKey(link));
        StandaloneTable table = shared.options.newTable().apply(readOnly);
        if (!link.services().isEmpty()) {
            table.holdOnly(Set.copyOf(link.services()));
        }
        table.ofSite(site, shared.bytesPerSite(), services -> {
            loop.run(this::verify);
            onChange.accept(services);
        });
        state = new Listing(table);
        readGeneration = -1;
        table.status().ready().onSuccess(ready -> listed());
        readDirectory(table).onComplete(read -> {
            if (state instanceof Listing) {
                table.start();
            }
        });
    }

    private Future<?> readDirectory(StandaloneTable table) {
        long generation = table.lookup().version() == null ? 0 : generationOf(table);
        readMs = loop.monotonicMs();
        reading = new TimedStore(loop, connection.result().store())
                .get(SiteDirectory.LINKS + site, SiteDirectory.NAME_KEY)
                .map(KeyValue.TxnResult::found)
                .recover(cause -> cause instanceof KeyValueException refused && refused.isDenied()
                        ? Future.succeededFuture(List.of())
                        : Future.failedFuture(cause))
                .onSuccess(found -> {
                    lastRead = SiteDirectory.of("");
                    found.forEach(pair -> lastRead = lastRead.with(pair.key(), pair.value()));
                    readGeneration = generation;
                });
        return reading;
    }

    private static long generationOf(StandaloneTable table) {
        return Objects.requireNonNull(table.lookup().version()).generation();
    }

    /** Notices that another cluster has taken the addresses of the link, or that the site is back. */
    void verify() {
        if (state instanceof Listed listed) {
            if (knowsDirectory(listed.table())) {
                mismatch(listed.table()).ifPresent(problem -> state = new Foreign(listed.table(), problem));
            }
            boolean due = !link.services().isEmpty() && loop.monotonicMs() - readMs >= REREAD_MS;
            if (reading.isComplete() && (due || !knowsDirectory(listed.table()))) {
                readDirectory(listed.table()).onSuccess(read -> verify());
            }
        } else if (state instanceof Foreign foreign) {
            if (knowsDirectory(foreign.table()) && mismatch(foreign.table()).isEmpty()) {
                foreign.table().close();
                state = new Connecting();
                connected(connection.result().store());
            } else if (!link.services().isEmpty() && reading.isComplete()) {
                var unused = readDirectory(foreign.table());
            }
        }
    }

    private SiteDirectory directory(StandaloneTable table) {
        return link.services().isEmpty() ? table.lookup().directory() : lastRead;
    }

    private boolean knowsDirectory(StandaloneTable table) {
        return link.services().isEmpty() || readGeneration == generationOf(table);
    }

    private boolean isVerified(Listed listed) {
        return state.equals(listed)
                && knowsDirectory(listed.table())
                && mismatch(listed.table()).isEmpty();
    }

    private void listed() {
        if (state instanceof Listing listing) {
            state = new Listed(listing.table(), loop.monotonicMs());
            loop.run(onListed);
        }
    }

    void close() {
        table().ifPresent(StandaloneTable::close);
        state = new Closed();
        connection.onSuccess(opened -> loop.run(opened.close()));
    }

    /** Returns the instances of the site, once they are listed. They are current unless there is a {@link #problem}. */
    Optional<CopyWriter.Source> source() {
        return state instanceof Listed listed
                ? Optional.of(new CopyWriter.Source(
                        listed.table(), connection.result().isReachable(), () -> isVerified(listed)))
                : Optional.empty();
    }

    long heapBytes() {
        return table().map(table -> table.status().heapBytes()).orElse(0L);
    }

    long omittedInstances() {
        return table().stream()
                .mapToLong(table -> table.all().snapshot().omittedInstances())
                .sum();
    }

    private Optional<StandaloneTable> table() {
        if (state instanceof Foreign foreign) {
            return Optional.of(foreign.table());
        }
        if (state instanceof Listing listing) {
            return Optional.of(listing.table());
        }
        return state instanceof Listed listed ? Optional.of(listed.table()) : Optional.empty();
    }

    /** Returns why the table is not current; empty if it is, or if its first list is on the way. */
    Optional<LinkProblem> problem() {
        Throwable failure = table().map(table -> table.status().storeError()).orElse(connection.cause());
        if (failure instanceof KeyValueException refused
                && (refused.isDenied() || refused.code() == GrpcStatus.UNAUTHENTICATED)) {
            return misconfigured(
                    "the site refuses the link (" + refused.getMessage() + "): give it a token or a user that may read "
                            + InstanceRecord.INSTANCES + ", or the line of 'rollcall invite --site'");
        }
        if (failure != null) {
            return unreadable(String.valueOf(failure.getMessage()).replace("rollcall: ", ""));
        }
        if (state instanceof Foreign foreign) {
            return Optional.of(foreign.problem());
        }
        return state instanceof Listed listed ? problemOf(listed) : Optional.empty();
    }

    private Optional<LinkProblem> mismatch(StandaloneTable table) {
        SiteDirectory other = directory(table);
        if (other.links().containsKey(site)) {
            return misconfigured(
                    "the cluster at " + link + " has a link to " + site + ", so it is not that site: correct --join");
        }
        if (!link.forced() && !other.name().isEmpty() && !other.name().equals(site)) {
            return misconfigured(
                    "the cluster at " + link + " is the site " + other.name() + ": use that name, or correct --join");
        }
        return Optional.empty();
    }

    private Optional<LinkProblem> problemOf(Listed listed) {
        StandaloneTable table = listed.table();
        for (String service : link.services()) {
            if (!table.status().holds(service)) {
                return misconfigured("the site does not deliver " + service + ": check the permissions of the link");
            }
        }
        boolean silent = table.status().freshness() != Freshness.CURRENT
                && loop.monotonicMs() - listed.sinceMs() > FIRST_PROBE_MS;
        return silent ? unreadable("it does not respond") : Optional.empty();
    }

    private static Optional<LinkProblem> misconfigured(String detail) {
        return Optional.of(new LinkProblem(LinkProblem.Kind.MISCONFIGURED, detail));
    }

    private static Optional<LinkProblem> unreadable(String detail) {
        return Optional.of(new LinkProblem(LinkProblem.Kind.UNREADABLE, detail));
    }
}
