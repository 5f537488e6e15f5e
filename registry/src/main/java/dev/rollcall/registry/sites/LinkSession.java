package dev.rollcall.registry.sites;

import dev.rollcall.net.GrpcStatus;
import dev.rollcall.net.text.PlainText;
import dev.rollcall.registry.loop.EventLoopExecutor;
import dev.rollcall.registry.mirror.MovedPrefix;
import dev.rollcall.registry.mirror.TimedStore;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.LinkState.Phase;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.port.KeyValue;
import dev.rollcall.registry.port.KeyValue.Compare;
import dev.rollcall.registry.port.KeyValue.Op;
import dev.rollcall.registry.port.KeyValue.Pair;
import dev.rollcall.registry.port.KeyValue.Put;
import dev.rollcall.registry.port.KeyValueException;
import dev.rollcall.registry.table.EndpointTable;
import dev.rollcall.registry.table.OnDemand;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One term of an importer: it reads another site into a table, has a {@link CopyWriter} store it, and publishes the state of
 * the link. The table limits what the site can make this one hold, and treats a mass loss or a restore as it does a local one.
 * Confined to its loop.
 */
final class LinkSession {
    /** Begins the problems that another agent may not have. */
    static final String UNREADABLE = "cannot read the site: ";

    private static final Logger LOG = LoggerFactory.getLogger(LinkSession.class);
    /** Time for a new connection or a new leader, during which a link stays up. */
    private static final long GRACE_MS = 10_000;

    private static final long MIN_REPORT_MS = 5_000;
    private static final long MAX_REPORT_MS = 60_000;

    private final SiteImporters shared;
    private final EventLoopExecutor loop;
    private final String site;
    private final SiteLink link;
    private final List<Compare> fence;
    private final Future<SiteImporters.Connection> connection;
    private final CopyWriter writer;
    private final long startedMs;
    /** The next importer learns the age of the copies from the last report, so this is its error. */
    private final long reportMs;

    private @Nullable EndpointTable source;
    /** Null until that of the previous importer is read. */
    private @Nullable LinkState state;
    /** When the copies were last known to be current. */
    private long currentMs;

    private String reported = "";
    private long reportedMs;
    private long listedMs;
    private Future<?> call = Future.succeededFuture();
    private SiteDirectory firstRead = SiteDirectory.of("");
    private boolean closed;

    /** Each write has both conditions: this agent is elected, and the link is neither changed nor removed. */
    LinkSession(SiteImporters shared, String site, SiteLink link, Compare elected, Compare defined) {
        this.shared = shared;
        this.loop = shared.loop;
        this.site = site;
        this.link = link;
        this.fence = List.of(elected, defined);
        this.startedMs = loop.currentTimeMillis();
        this.reportMs = Math.max(MIN_REPORT_MS, Math.min(link.expireAfter().toMillis() / 100, MAX_REPORT_MS));
        this.writer = new CopyWriter(shared, site, fence, this::tick);
        this.connection = shared.options.connector().apply(link);
        connection.onSuccess(opened -> loop.run(() -> follow(opened)));
        loop.run(this::tick);
    }

    /** Returns an unused key that the credentials of a link may read, also if they cover only its services. */
    static String readableKey(SiteLink link) {
        return link.services().isEmpty()
                ? SiteDirectory.PREFIX
                : InstanceRecord.instanceKey(link.services().get(0), "..");
    }

    private void follow(SiteImporters.Connection opened) {
        if (closed) {
            return;
        }
        KeyValue readOnly = new MovedPrefix(opened.store(), SiteDirectory.PREFIX, readableKey(link));
        EndpointTable table = shared.options.newTable().apply(readOnly).withMaxBytes(shared.bytesPerSite());
        if (!link.services().isEmpty()) {
            table.onDemand(new OnDemand(() -> true, true, Set.copyOf(link.services()), null));
        }
        table.ofSite(site, (value, instance) -> SiteCopy.atWanAddress(instance), writer::changed);
        table.ready().onSuccess(listed -> {
            listedMs = loop.monotonicMs();
            loop.run(this::tick);
        });
        source = table;
        // The table of a few services lacks the directory. If their credentials cannot read it either, that is no
        // problem.
        new TimedStore(loop, opened.store())
                .get(SiteDirectory.LINKS + site, SiteDirectory.NAME_KEY)
                .onComplete(read -> {
                    if (read.succeeded()) {
                        read.result().found().forEach(pair -> firstRead = firstRead.with(pair.key(), pair.value()));
                    }
                    if (!closed) {
                        table.start();
                    }
                });
    }

    /** Returns why the source is not current; empty if it is, or if its first list is on the way. */
    private String problem() {
        EndpointTable table = source;
        Throwable failure = table == null ? connection.cause() : table.storeError();
        if (failure instanceof KeyValueException refused
                && (refused.isDenied() || refused.code() == GrpcStatus.UNAUTHENTICATED)) {
            return "the site refuses the link (" + refused.getMessage() + "): give it a token or a user that may read "
                    + InstanceRecord.INSTANCES;
        }
        if (failure != null || table == null || !table.ready().succeeded()) {
            return failure == null
                    ? ""
                    : UNREADABLE + String.valueOf(failure.getMessage()).replace("rollcall: ", "");
        }
        SiteDirectory other = link.services().isEmpty() ? table.directory() : firstRead;
        if (other.links().containsKey(site)) {
            return "the cluster at " + link + " has a link to " + site + ", so it is not that site: correct --join";
        }
        if (!link.forced() && !other.name().isEmpty() && !other.name().equals(site)) {
            return "the cluster at " + link + " is the site " + other.name() + ": use that name, or correct --join";
        }
        // A long list is as old as its first page, until the probe that follows it.
        boolean silent = table.isOutdated() && loop.monotonicMs() - listedMs > GRACE_MS;
        return link.services().stream()
                .filter(service -> !table.holds(service))
                .findFirst()
                .map(service -> "the site does not deliver " + service + ": check the permissions of the link")
                .orElse(silent ? UNREADABLE + "it does not respond" : "");
    }

    boolean isFailing() {
        return problem().startsWith(UNREADABLE);
    }

    /** Whether the store is full. Only the absence of an importer can then tell the agents that the copies age. */
    boolean cannotReport() {
        return call.cause() instanceof KeyValueException refused && refused.isFull();
    }

    long heapBytes() {
        return writer.heapBytes() + (source == null ? 0 : source.heapBytes());
    }

    void tick() {
        if (closed || !call.isComplete()) {
            return;
        }
        LinkState last = state;
        if (last == null) {
            call = shared.store
                    .get(SiteDirectory.LINKS + site, SiteLink.REPORTS + site)
                    .onSuccess(read -> resume(read.found()));
            return;
        }
        LinkState next = advance(last);
        state = next;
        log(last, next);
        publish(next);
    }

    private void resume(List<Pair> stored) {
        state = LinkState.connecting(startedMs);
        currentMs = startedMs;
        for (Pair pair : stored) {
            LinkState read = LinkState.decode(pair.value());
            state = pair.key().startsWith(SiteDirectory.LINKS) ? read : state;
            currentMs = read.sinceMs() == 0 ? currentMs : Math.min(currentMs, read.sinceMs());
        }
        loop.run(this::tick);
    }

    private LinkState advance(LinkState last) {
        long nowMs = loop.currentTimeMillis();
        String problem = problem();
        EndpointTable table = source;
        if (table != null && table.ready().succeeded() && problem.isEmpty()) {
            table.resize(shared.bytesPerSite());
            writer.follow(table, connection.result().isReachable());
            long backlogMs = writer.backlogMs();
            if (backlogMs < GRACE_MS && (writer.hasCaughtUp() || last.phase() == Phase.UP)) {
                currentMs = nowMs - Math.max(table.ageMs(), backlogMs);
                return new LinkState(Phase.UP, 0, "", table.snapshot().incompleteServices());
            }
            return behind(last, writer.problem());
        }
        if (!problem.isEmpty() && nowMs - currentMs > link.expireAfter().toMillis() && nowMs - startedMs > GRACE_MS) {
            writer.removeAll();
            return new LinkState(Phase.EXPIRED, currentMs, behind(last, problem).problem(), List.of());
        }
        boolean takingOver = nowMs - startedMs < GRACE_MS && nowMs - currentMs < reportMs + 2 * GRACE_MS;
        return last.phase() == Phase.UP && (takingOver || nowMs - currentMs < GRACE_MS) ? last : behind(last, problem);
    }

    /** The errors of a lost connection alternate, and each new state reaches all agents. So the first error stays. */
    private LinkState behind(LinkState last, String problem) {
        boolean sameKind = last.problem().startsWith(UNREADABLE) && problem.startsWith(UNREADABLE);
        Phase phase = last.phase() == Phase.UP ? Phase.LOST : last.phase();
        return new LinkState(phase, currentMs, sameKind ? last.problem() : problem, last.incomplete());
    }

    private void log(LinkState last, LinkState next) {
        if (next.phase() == Phase.UP && last.phase() != Phase.UP) {
            LOG.info("site {}: the link to {} is up, with {} instances", site, link, writer.instances());
        } else if (!next.problem().isEmpty()
                && (next.phase() != last.phase() || !next.problem().equals(last.problem()))) {
            Instant end = Instant.ofEpochSecond(currentMs / 1_000).plus(link.expireAfter());
            String copies = next.phase() == Phase.EXPIRED ? "are removed" : "stay until " + end;
            String effect = next.phase() == Phase.CONNECTING ? "" : "; its copies " + copies;
            LOG.warn("site {}: {}{}", site, PlainText.escape(next.problem()), effect);
        }
    }

    private void publish(LinkState next) {
        String problem = problem();
        JsonObject report = link.withoutSecrets()
                .put("state", next.phase().text())
                .put("problem", problem.isEmpty() ? writer.problem() : problem)
                .put("definition", fence.get(1).modRevision())
                .put("copied", writer.hasCaughtUp())
                .put("instances", writer.instances())
                .put("unreachable", writer.unreachable())
                .put("omitted", source == null ? 0 : source.snapshot().omittedInstances())
                .put("limitBytes", shared.bytesPerSite());
        String content = report.encode();
        long nowMs = loop.currentTimeMillis();
        List<Op> writes = new ArrayList<>();
        if (!next.equals(shared.table.directory().links().get(site))) {
            writes.add(new Put(SiteDirectory.LINKS + site, next.encode().encode(), 0));
        }
        boolean due = next.phase() == Phase.UP && nowMs - reportedMs >= reportMs;
        if (due || !writes.isEmpty() || !content.equals(reported)) {
            writes.add(new Put(
                    SiteLink.REPORTS + site, report.put("sinceMs", currentMs).encode(), 0));
            call = shared.store.txn(fence, writes).onSuccess(written -> {
                reported = content;
                reportedMs = nowMs;
            });
        }
    }

    void close() {
        closed = true;
        writer.close();
        if (source != null) {
            source.close();
        }
        connection.onSuccess(opened -> loop.run(opened.close()));
    }
}
