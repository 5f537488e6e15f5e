package dev.rollcall.agent.store.apply;

import dev.rollcall.agent.store.port.MemberConfig.AutoCompaction;
import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.raft.core.Role;
import dev.rollcall.storage.api.CompactionRequest;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.mvcc.KvStore;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compacts old revisions periodically, so that the index in the heap does not grow without limit. The leader proposes
 * the compaction. All members keep samples of (time, revision), so that a new leader can continue.
 */
public final class AutoCompactor {
    private static final Logger log = LoggerFactory.getLogger(AutoCompactor.class);
    private static final Duration REVISION_INTERVAL = Duration.ofMinutes(5);
    private static final int SAMPLES_PER_RETENTION = 10;

    private record Sample(long nanos, long revision) {}

    private final AutoCompaction config;
    private final KvStore kv;
    private final MemberInfo info;
    private final Proposer proposer;
    private final LongSupplier nanos;
    private final Deque<Sample> samples = new ArrayDeque<>();
    private volatile long timer = -1;

    /** @param nanos clock, as {@link System#nanoTime} */
    public AutoCompactor(AutoCompaction config, KvStore kv, MemberInfo info, Proposer proposer, LongSupplier nanos) {
        this.config = config;
        this.kv = kv;
        this.info = info;
        this.proposer = proposer;
        this.nanos = nanos;
    }

    /**
     * Starts the timer. The interval is a tenth of the retention, or 5 minutes if the retention is a number of
     * revisions.
     */
    public void start(Vertx vertx) {
        if (config.mode() != AutoCompaction.Mode.OFF) {
            boolean periodic = config.mode() == AutoCompaction.Mode.PERIODIC;
            Duration interval = periodic ? config.retention().dividedBy(SAMPLES_PER_RETENTION) : REVISION_INTERVAL;
            timer = vertx.setPeriodic(Math.max(1_000, interval.toMillis()), id -> run());
        }
    }

    public void stop(Vertx vertx) {
        vertx.cancelTimer(timer);
    }

    /** Takes a sample and compacts revisions beyond the retention. Not thread-safe. */
    public void run() {
        long revision = switch (config.mode()) {
            case OFF -> 0;
            case PERIODIC -> agedRevision();
            case REVISION -> kv.revision() - config.revisions();
        };
        if (revision > kv.compactRevision() && info.soft().role() == Role.LEADER) {
            byte[] request =
                    CompactionRequest.newBuilder().setRevision(revision).build().toByteArray();
            proposer.propose(CommandKind.COMPACT, request, 0)
                    .onSuccess(done -> log.info("auto compaction: compacted revisions before {}", revision))
                    .onFailure(e -> log.warn(
                            "auto compaction: compaction at revision {} failed, will retry: {}",
                            revision,
                            e.getMessage()));
        }
    }

    private long agedRevision() {
        long now = nanos.getAsLong();
        samples.add(new Sample(now, kv.revision()));
        long aged = 0;
        while (now - samples.element().nanos() >= config.retention().toNanos()) {
            aged = samples.remove().revision();
        }
        return aged;
    }
}
