package dev.rollcall.agent.store.disk;

import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.storage.api.AlarmRequest.AlarmAction;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.apply.AlarmTable;
import dev.rollcall.storage.row.AlarmRow;
import dev.rollcall.storage.sqlite.DiskSpace;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Raises this member's NOSPACE alarm while its disk is short of space and disarms it when space is free again. An alarm
 * raised by the quota is left to {@link QuotaRecovery}. The ballast file tells the two apart: it is
 * deleted when the disk runs short and restored only after the alarm is disarmed, even if the process restarts in
 * between.
 */
public final class NoSpaceAlarm {
    private static final Logger log = LoggerFactory.getLogger(NoSpaceAlarm.class);
    /** The writers check the disk themselves, so this only finds what other programs have done. */
    private static final long CHECK_INTERVAL_MS = 1_000;

    private static final long SHORTAGE_INTERVAL_MS = 250;
    private static final long CHECKING = -1;

    private final Vertx vertx;
    private final DiskSpace space;
    private final AlarmTable alarms;
    private final AlarmRow alarm;
    private final Proposer proposer;
    private volatile boolean stopped;
    /** Id of the timer, or {@link #CHECKING}. Used on the event loop that called {@link #start}. */
    private long next = CHECKING;

    public NoSpaceAlarm(Vertx vertx, DiskSpace space, AlarmTable alarms, long self, Proposer proposer) {
        this.vertx = vertx;
        this.space = space;
        this.alarms = alarms;
        this.alarm = new AlarmRow(self, AlarmType.NOSPACE_VALUE);
        this.proposer = proposer;
    }

    /** Checks the disk periodically, and at once when a writer runs out of space. */
    public void start() {
        Context loop = vertx.getOrCreateContext();
        space.onShort(() -> loop.runOnContext(found -> checkNow()));
        loop.runOnContext(begun -> checkAndPropose());
    }

    private void checkNow() {
        if (next != CHECKING && vertx.cancelTimer(next)) {
            checkAndPropose();
        }
    }

    private void checkAndPropose() {
        if (stopped) {
            return;
        }
        next = CHECKING;
        vertx.executeBlocking(this::requiredAction)
                .compose(action -> action == AlarmAction.GET ? Future.succeededFuture() : propose(action))
                .onFailure(e -> log.debug("NOSPACE alarm: proposal failed, will retry: {}", e.getMessage()))
                .onComplete(done -> next = vertx.setTimer(intervalMs(), id -> checkAndPropose()));
    }

    private long intervalMs() {
        return space.hasBallast() ? CHECK_INTERVAL_MS : SHORTAGE_INTERVAL_MS;
    }

    public void stop() {
        stopped = true;
    }

    /** The action to propose, GET for none. Runs on a worker thread. */
    private AlarmAction requiredAction() {
        space.check();
        boolean raised = alarms.rows().contains(alarm);
        if (space.isShort()) {
            return raised ? AlarmAction.GET : AlarmAction.ACTIVATE;
        }
        if (space.hasBallast()) {
            return AlarmAction.GET;
        }
        if (raised) {
            return AlarmAction.DEACTIVATE;
        }
        space.restore();
        return AlarmAction.GET;
    }

    private Future<Void> propose(AlarmAction action) {
        return proposer.proposeNoSpace(action, alarm.memberId())
                .onSuccess(done -> log.info("NOSPACE alarm {}", action == AlarmAction.ACTIVATE ? "raised" : "disarmed"))
                .mapEmpty();
    }
}
