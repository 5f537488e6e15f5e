package dev.rollcall.registry.core.imports.sites;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Op;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.table.StandaloneTable;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.LinkState.Phase;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One term of an importer: it passes the table of a {@link SiteReader} to a {@link CopyWriter}, and publishes the state of the
 * link. Confined to its loop.
 *
 * <pre>
 * Resuming  -- resume --> Running, whose link becomes up, behind or expired at each tick
 * any state -- close  --> Closed
 * </pre>
 */
final class LinkSession {
    private static final Logger LOG = LoggerFactory.getLogger(LinkSession.class);
    /** Time for a new connection or a new leader, during which a link stays up. */
    private static final long GRACE_MS = 10_000;

    private static final long MIN_REPORT_MS = 5_000;
    private static final long MAX_REPORT_MS = 60_000;

    private final SiteImporters shared;
    private final EventLoop loop;
    private final String site;
    private final SiteLink link;
    private final List<Compare> fence;
    private final long definitionRevision;
    private final SiteReader reader;
    private final CopyWriter writer;
    private final long startedMs;
    /** The next importer learns the age of the copies from the last report, so this is its error. */
    private final long reportMs;

    private State state = new Resuming();
    private Optional<Report> reported = Optional.empty();
    /** The last call to the local store. At most one is in flight. */
    private Future<?> call = Future.succeededFuture();

    private sealed interface State {}

    /** The state that the previous importer has left is being read. */
    private record Resuming() implements State {}

    /** @param currentMs when the copies were last known to be current */
    private record Running(LinkState link, long currentMs) implements State {
        boolean isUp() {
            return link.phase() == Phase.UP;
        }

        static Running up(long currentMs, List<String> incomplete) {
            return new Running(new LinkState(Phase.UP, 0, "", incomplete), currentMs);
        }

        Running behind(Optional<LinkProblem> problem) {
            Phase phase = isUp() ? Phase.LOST : link.phase();
            return new Running(new LinkState(phase, currentMs, published(problem), link.incomplete()), currentMs);
        }

        Running expired(Optional<LinkProblem> problem) {
            return new Running(new LinkState(Phase.EXPIRED, currentMs, published(problem), List.of()), currentMs);
        }

        /** The errors of a lost connection alternate, and each new state reaches all agents. So the first error stays. */
        private String published(Optional<LinkProblem> problem) {
            Optional<LinkProblem> first = LinkProblem.decode(link);
            boolean stillUnreadable = LinkProblem.isUnreadable(first) && LinkProblem.isUnreadable(problem);
            return LinkProblem.encode(stillUnreadable ? first : problem);
        }
    }

    private record Closed() implements State {}

    /** @param content without the age of the copies, which changes at each tick */
    private record Report(String content, long writtenMs) {}

    /** Each write has both conditions: this agent is elected, and the link is neither changed nor removed. */
    LinkSession(SiteImporters shared, String site, SiteLink link, Compare elected, Compare defined) {
        this.shared = shared;
        this.loop = shared.loop;
        this.site = site;
        this.link = link;
        this.fence = List.of(elected, defined);
        this.definitionRevision = defined.modRevision();
        this.startedMs = loop.currentTimeMillis();
        this.reportMs = Math.max(MIN_REPORT_MS, Math.min(link.expireAfter().toMillis() / 100, MAX_REPORT_MS));
        this.writer = new CopyWriter(shared, site, fence, this::tick);
        this.reader = new SiteReader(shared, site, link, writer::changed, this::tick);
        loop.run(this::tick);
    }

    /** Whether this agent cannot read the site. */
    boolean isFailing() {
        return LinkProblem.isUnreadable(reader.problem());
    }

    /** Whether the store is full. Only the absence of an importer can then tell the agents that the copies age. */
    boolean cannotReport() {
        return call.cause() instanceof KeyValueException refused && refused.isFull();
    }

    long heapBytes() {
        return writer.heapBytes() + reader.heapBytes();
    }

    void tick() {
        if (!call.isComplete()) {
            return;
        }
        if (state instanceof Resuming) {
            call = shared.store
                    .get(SiteDirectory.LINKS + site, SiteLink.REPORTS + site)
                    .onSuccess(read -> resume(read.found()));
        } else if (state instanceof Running last) {
            Running next = advance(last);
            state = next;
            log(last.link(), next.link(), next.currentMs());
            publish(next.link(), next.currentMs());
        }
    }

    private void resume(List<Pair> stored) {
        if (!(state instanceof Resuming)) {
            return;
        }
        LinkState previous = LinkState.connecting(startedMs);
        long currentMs = startedMs;
        for (Pair pair : stored) {
            LinkState read = LinkState.decode(pair.value());
            previous = pair.key().equals(SiteDirectory.LINKS + site) ? read : previous;
            currentMs = read.sinceMs() == 0 ? currentMs : Math.min(currentMs, read.sinceMs());
        }
        state = new Running(previous, currentMs);
        loop.run(this::tick);
    }

    private Running advance(Running last) {
        reader.verify();
        Optional<LinkProblem> problem = reader.problem();
        Optional<CopyWriter.Source> source = reader.source();
        return source.isPresent() && problem.isEmpty() ? copy(last, source.get()) : keepOrExpire(last, problem);
    }

    private Running copy(Running last, CopyWriter.Source source) {
        StandaloneTable table = source.table();
        table.resize(shared.bytesPerSite());
        writer.follow(source);
        long backlogMs = writer.backlogMs();
        if (backlogMs < GRACE_MS && (writer.hasCaughtUp() || last.isUp())) {
            long currentMs = loop.currentTimeMillis() - Math.max(table.lookup().ageMs(), backlogMs);
            return Running.up(currentMs, table.all().snapshot().incompleteServices());
        }
        return last.behind(writer.problem());
    }

    private Running keepOrExpire(Running last, Optional<LinkProblem> problem) {
        long nowMs = loop.currentTimeMillis();
        long ageMs = nowMs - last.currentMs();
        long termMs = nowMs - startedMs;
        if (problem.isPresent() && ageMs > link.expireAfter().toMillis() && termMs > GRACE_MS) {
            writer.removeAll();
            return last.expired(problem);
        }
        boolean takingOver = termMs < GRACE_MS && ageMs < reportMs + 2 * GRACE_MS;
        return last.isUp() && (takingOver || ageMs < GRACE_MS) ? last : last.behind(problem);
    }

    private void log(LinkState last, LinkState next, long currentMs) {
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

    private void publish(LinkState next, long currentMs) {
        JsonObject report = link.withoutSecrets()
                .put("state", next.phase().text())
                .put("problem", LinkProblem.encode(reader.problem().or(writer::problem)))
                .put("definition", definitionRevision)
                .put("copied", writer.hasCaughtUp())
                .put("instances", writer.instances())
                .put("unreachable", writer.unreachable())
                .put("slowed", writer.slowed())
                .put("omitted", reader.omittedInstances())
                .put("limitBytes", shared.bytesPerSite());
        String content = report.encode();
        long nowMs = loop.currentTimeMillis();
        List<Op> writes = new ArrayList<>();
        if (!next.equals(shared.sites.directory().links().get(site))) {
            writes.add(new Put(SiteDirectory.LINKS + site, next.encode().encode(), 0));
        }
        boolean upToDate = reported.filter(last -> last.content().equals(content))
                .filter(last -> next.phase() != Phase.UP || nowMs - last.writtenMs() < reportMs)
                .isPresent();
        if (!upToDate || !writes.isEmpty()) {
            writes.add(new Put(
                    SiteLink.REPORTS + site, report.put("sinceMs", currentMs).encode(), 0));
            call = shared.store
                    .txn(fence, writes)
                    .onSuccess(written -> reported = Optional.of(new Report(content, nowMs)));
        }
    }

    void close() {
        state = new Closed();
        writer.close();
        reader.close();
    }
}
