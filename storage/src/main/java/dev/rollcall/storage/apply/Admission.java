package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.mvcc.Reject;
import java.util.List;

/**
 * Rejects commands while an alarm is raised. {@code NOSPACE} rejects commands that add data and allows those that free
 * space; {@code CORRUPT} rejects every change. The check during apply is decisive; a member may check earlier
 * to avoid a proposal.
 */
record Admission(AlarmTable alarms) {
    /** Checks any command except alarms and published member attributes. */
    void checkChange() {
        Reject.when(alarms.raised(AlarmType.CORRUPT), EtcdError.CORRUPT);
    }

    /** Checks a put or a lease grant. */
    void checkAddition() {
        checkChange();
        Reject.when(alarms.raised(AlarmType.NOSPACE), EtcdError.NO_SPACE);
    }

    /** Checks a transaction, which counts as an addition if any of its branches contains a put. */
    void checkTxn(TxnRequest request) {
        checkChange();
        Reject.when(alarms.raised(AlarmType.NOSPACE) && puts(request), EtcdError.NO_SPACE);
    }

    private static boolean puts(TxnRequest request) {
        return puts(request.getSuccessList()) || puts(request.getFailureList());
    }

    private static boolean puts(List<RequestOp> ops) {
        return ops.stream().anyMatch(op -> op.hasRequestPut() || (op.hasRequestTxn() && puts(op.getRequestTxn())));
    }
}
