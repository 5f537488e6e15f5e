package dev.rollcall.agent.store.disk;

import dev.rollcall.agent.store.port.MemberInfo;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.storage.api.AlarmRequest.AlarmAction;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.apply.AlarmTable;
import dev.rollcall.storage.row.AlarmRow;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ends a NOSPACE alarm of the quota once a compaction has freed a tenth of it: defragments the state file, and disarms this member's
 * alarm. An alarm that a client has raised in a store far from its limits stays, as in etcd. Runs on one event loop.
 */
public final class QuotaRecovery {
    private static final Logger log = LoggerFactory.getLogger(QuotaRecovery.class);
    private static final long CHECK_INTERVAL_MS = 1_000;
    /** Part of a quota. Without it, a store that is really full would raise and disarm its alarm with each large write. */
    private static final double MARGIN = 0.1;

    private final MemberInfo info;
    private final AlarmTable alarms;
    private final LongSupplier indexBytes;
    private final long requestBytes;
    private final StateSnapshots copies;
    private final Proposer proposer;
    private volatile long timer = -1;
    /** The highest level of a nearly full store during the alarm, as a part of the quota; 0 if there was none. */
    private double peak;

    private boolean defragmented;
    private boolean busy;

    /** @param requestBytes size of the largest write, which raises the alarm that much below the quota */
    public QuotaRecovery(
            MemberInfo info,
            AlarmTable alarms,
            LongSupplier indexBytes,
            long requestBytes,
            StateSnapshots copies,
            Proposer proposer) {
        this.info = info;
        this.alarms = alarms;
        this.indexBytes = indexBytes;
        this.requestBytes = requestBytes;
        this.copies = copies;
        this.proposer = proposer;
    }

    public void start(Vertx vertx) {
        timer = vertx.setPeriodic(CHECK_INTERVAL_MS, id -> check());
    }

    public void stop(Vertx vertx) {
        vertx.cancelTimer(timer);
    }

    /** Takes the next step, unless one is in progress. */
    void check() {
        if (busy) {
            return;
        }
        boolean raised = alarms.raised(AlarmType.NOSPACE);
        // The size of the file is its highest level, also after a restart.
        if (raised && !defragmented && level(info.dbSizeBytes() + requestBytes) >= 1 - MARGIN) {
            peak = Math.max(peak, Math.min(1, level(info.dbSizeBytes())));
        }
        boolean freed = level(info.dbSizeInUseBytes()) <= peak - MARGIN;
        if (freed && !defragmented) {
            defragmented = true;
            // Writes reuse the free pages, so the alarm ends without a smaller file too.
            run(copies.defragment()
                    .onFailure(e -> log.warn("quota: the state file keeps its size: {}", e.getMessage())));
        } else if (freed && !info.shortOfSpace() && hasOwnAlarm()) {
            run(proposer.proposeNoSpace(AlarmAction.DEACTIVATE, info.memberId())
                    .onSuccess(done -> log.info("NOSPACE alarm disarmed: a compaction has freed space"))
                    .onFailure(e -> log.debug("NOSPACE alarm: proposal failed, will retry: {}", e.getMessage())));
        } else if (!raised || (defragmented && !freed)) {
            peak = 0;
            defragmented = false;
        }
    }

    private boolean hasOwnAlarm() {
        return alarms.rows().contains(new AlarmRow(info.memberId(), AlarmType.NOSPACE_VALUE));
    }

    private void run(Future<?> step) {
        busy = true;
        step.onComplete(done -> busy = false);
    }

    /** The part of its quota that a file of this size or the index takes, whichever is larger. */
    private double level(long fileBytes) {
        long quota = info.dbSizeQuotaBytes();
        return Math.max(
                quota > 0 ? (double) fileBytes / quota : 0, (double) indexBytes.getAsLong() / info.indexQuotaBytes());
    }
}
