package dev.rollcall.registry.core.imports.sites;

import dev.rollcall.registry.core.election.RecorderElection;
import dev.rollcall.registry.core.store.KeyValue.Compare;
import dev.rollcall.registry.core.store.KeyValue.Delete;
import dev.rollcall.registry.core.store.KeyValue.Get;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Future;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Follows the definition of one link, and runs a {@link LinkSession} while this agent is elected for it. Confined to its loop. */
final class SiteImporter {
    private static final Logger LOG = LoggerFactory.getLogger(SiteImporter.class);
    private static final RecorderElection.Delay DELAY = new RecorderElection.Delay(0, 300);
    private static final long TRIAL_MS = 10_000;
    private static final long DENIED_MS = 60_000;

    final String site;
    private final SiteImporters shared;
    private final EventLoop loop;
    private final String key;
    private KeyMirror mirror;
    private @Nullable SiteLink link;
    private long linkRevision;
    private @Nullable RecorderElection election;
    private @Nullable Compare elected;
    private @Nullable LinkSession session;
    /** When this agent next stands for election, or tests the link for a failing importer. */
    private long nextTrialMs;

    private int passedTrials;

    SiteImporter(SiteImporters shared, String site) {
        this.shared = shared;
        this.loop = shared.loop;
        this.site = site;
        this.key = SiteLink.DEFINITIONS + site;
        this.nextTrialMs = loop.monotonicMs();
        this.mirror = newMirror();
        mirror.start();
    }

    private KeyMirror newMirror() {
        return KeyMirror.ofKeys(
                loop,
                shared.store.untimed(),
                List.of(key),
                (revision, changes) -> changes.forEach(change -> defined(change.deleted() ? null : change.pair())),
                (revision, found) ->
                        defined(found.isEmpty() ? null : found.get(0).pair()));
    }

    private void defined(@Nullable Pair pair) {
        SiteLink next = null;
        try {
            next = pair == null ? null : SiteLink.decode(pair.value());
        } catch (InvalidServiceException invalid) {
            LOG.warn("site {}: its link is invalid ({}): run 'rollcall site add' again", site, invalid.getMessage());
        }
        long revision = pair == null ? 0 : pair.modRevision();
        if (revision != linkRevision || !Objects.equals(next, link)) {
            link = next;
            linkRevision = revision;
            setElected(elected);
            tick();
        }
    }

    private void setElected(@Nullable Compare fence) {
        elected = fence;
        if (session != null) {
            // An agent that cannot reach the site lets the others stand first.
            nextTrialMs = loop.monotonicMs() + TRIAL_MS;
            if (fence == null && session.isFailing()) {
                loop.run(this::withdraw);
            }
            session.close();
        }
        session = fence == null || link == null
                ? null
                : new LinkSession(shared, site, link, fence, new Compare(key, linkRevision));
    }

    void tick() {
        if (mirror.failure() instanceof KeyValueException refused && refused.isDenied()) {
            // On etcd, each sidecar is a candidate, and few may read the secrets.
            mirror.close();
            mirror = newMirror();
            loop.after(DENIED_MS, mirror::start);
        } else if (link == null) {
            withdraw();
            nextTrialMs = loop.monotonicMs();
        } else if (session != null && session.cannotReport() && election != null && election.isElected()) {
            election.restart();
        } else if (session != null) {
            session.tick();
        } else if (loop.monotonicMs() >= nextTrialMs) {
            nextTrialMs = loop.monotonicMs() + TRIAL_MS + crowd().jitterMs();
            standBy(link);
        }
    }

    private Crowd crowd() {
        return shared.store.untimed().pacing().crowd();
    }

    private void standBy(SiteLink defined) {
        if (election == null) {
            election = new RecorderElection(
                    loop, shared.store.untimed(), SiteDirectory.IMPORTERS + site, shared.options.agent(), DELAY);
            election.preferMembers(() -> crowd().isSmall(), () -> Future.succeededFuture(false));
            election.addDuty(this::setElected, () -> setElected(null));
            election.start();
        } else if (isUnreadable()) {
            testLink(defined);
        } else {
            passedTrials = 0;
        }
    }

    private boolean isUnreadable() {
        LinkState state = shared.sites.directory().links().get(site);
        return state != null && LinkProblem.isUnreadable(LinkProblem.decode(state));
    }

    /** Ends the term of an importer that cannot read the site, if this agent can twice in a row. */
    private void testLink(SiteLink defined) {
        Future<?> trial = shared.options
                .connector()
                .apply(defined)
                .compose(other -> other.store()
                        .txn(List.of(), List.of(new Get(SiteReader.readableKey(defined))), List.of())
                        .andThen(read -> other.close().run()));
        loop.timed(trial).onComplete(read -> {
            passedTrials = read.succeeded() ? passedTrials + 1 : 0;
            if (passedTrials > 1 && elected == null && isUnreadable()) {
                passedTrials = 0;
                shared.store.txn(List.of(), List.of(new Delete(SiteDirectory.IMPORTERS + site)));
            }
        });
    }

    long heapBytes() {
        return session == null ? 0 : session.heapBytes();
    }

    private Future<Void> withdraw() {
        RecorderElection running = election;
        election = null;
        return running == null ? Future.succeededFuture() : running.close();
    }

    boolean closeIfUndefined() {
        if (link == null) {
            close();
        }
        return link == null;
    }

    Future<Void> close() {
        mirror.close();
        return withdraw();
    }
}
