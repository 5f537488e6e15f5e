package dev.rollcall.storage.apply;

import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.ResponseHeader;
import dev.rollcall.storage.api.ResponseOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import dev.rollcall.storage.mvcc.KvWriter;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;

/**
 * Applies a transaction in three steps: select the branches, check all their operations, run them.
 *
 * <p>All guards, including those of nested transactions, see the store as it was before the transaction. Operations see
 * the changes of earlier ones. Everything that can fail is checked before the first change, so a failed transaction
 * changes nothing. Source: etcd v3.6, {@code server/etcdserver/txn/txn.go}.
 */
final class Transaction {
    /** The selected branch: its operations, and the selected branch of each nested transaction in order. */
    private record Path(boolean succeeded, List<RequestOp> ops, List<Path> nested) {}

    private final KvCommands commands;
    private final KvWriter writer;
    private final ResponseReservation budget;
    private final Path path;

    /** All operations on keys in execution order, because the first failing check determines the client's error. */
    private final List<RequestOp> operations = new ArrayList<>();

    Transaction(TxnRequest request, KvCommands commands, ResponseReservation budget) {
        this.commands = commands;
        this.writer = commands.writer();
        this.budget = budget;
        this.path = choose(request);
    }

    private Path choose(TxnRequest request) {
        boolean succeeded = writer.holds(request.getCompareList());
        List<RequestOp> ops = succeeded ? request.getSuccessList() : request.getFailureList();
        List<Path> nested = new ArrayList<>();
        for (RequestOp op : ops) {
            if (op.hasRequestTxn()) {
                nested.add(choose(op.getRequestTxn()));
            } else {
                operations.add(op);
            }
        }
        return new Path(succeeded, ops, nested);
    }

    /** Checks and runs the transaction. */
    TxnResponse run() {
        long changes = 0;
        for (RequestOp op : operations) {
            if (op.hasRequestPut()) {
                commands.checkInTxn(op.getRequestPut());
                changes++;
            }
        }
        for (RequestOp op : operations) {
            if (op.hasRequestRange()) {
                writer.checkReadable(op.getRequestRange());
            } else if (op.hasRequestDeleteRange()) {
                changes += commands.count(op.getRequestDeleteRange());
            }
        }
        commands.checkCount(changes);
        writer.operations().request(operations.size());
        return run(path).build();
    }

    private TxnResponse.Builder run(Path on) {
        TxnResponse.Builder response = TxnResponse.newBuilder().setSucceeded(on.succeeded);
        Iterator<Path> nested = on.nested.iterator();
        for (RequestOp op : on.ops) {
            ResponseOp.Builder opResponse = ResponseOp.newBuilder();
            switch (op.getRequestCase()) {
                case REQUEST_RANGE ->
                    opResponse.setResponseRange(
                            budget.range(writer, op.getRequestRange()).setHeader(header()));
                case REQUEST_PUT ->
                    opResponse.setResponsePut(
                            commands.put(op.getRequestPut(), budget).setHeader(header()));
                case REQUEST_DELETE_RANGE ->
                    opResponse.setResponseDeleteRange(
                            commands.delete(op.getRequestDeleteRange(), budget).setHeader(header()));
                case REQUEST_TXN ->
                    // Empty as in etcd: only operations on keys have a revision.
                    opResponse.setResponseTxn(run(nested.next()).setHeader(ResponseHeader.getDefaultInstance()));
                case REQUEST_NOT_SET ->
                    throw new IllegalStateException("a transaction in the log has an empty operation");
            }
            response.addResponses(opResponse);
        }
        return response;
    }

    /** Header with the revision after the last operation. */
    private ResponseHeader header() {
        return ResponseHeader.newBuilder().setRevision(writer.revision()).build();
    }
}
