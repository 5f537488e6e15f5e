package dev.rollcall.agent.cli.migrate;

import com.google.protobuf.Empty;
import dev.rollcall.agent.storeclient.RangeScan;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import java.util.ArrayList;
import java.util.List;

/** Writes keys in transactions within etcd's default limits, and splits those that are refused. */
final class PutBatch {
    private static final int OPERATIONS_MAX = 128;
    private static final int BYTES_MAX = 1 << 20;

    private final EtcdStore target;
    private final Workers workers;
    private final List<PutRequest> puts = new ArrayList<>();
    private long bytes;

    PutBatch(EtcdStore target, Workers workers) {
        this.target = target;
        this.workers = workers;
    }

    /** Adds a key. It is dropped if its lease has ended in the target. */
    void add(KeyValue key) {
        if (puts.size() == OPERATIONS_MAX || bytes + key.getSerializedSize() > BYTES_MAX) {
            send();
        }
        puts.add(PutRequest.newBuilder()
                .setKey(key.getKey())
                .setValue(key.getValue())
                .setLease(key.getLease())
                .build());
        bytes += key.getSerializedSize();
    }

    /** Returns when all keys are written. */
    void flush() {
        send();
        workers.await();
    }

    private void send() {
        if (!puts.isEmpty()) {
            List<PutRequest> batch = List.copyOf(puts);
            workers.submit(() -> write(batch));
            if (bytes > BYTES_MAX) {
                // Only one large value is in memory.
                workers.await();
            }
        }
        puts.clear();
        bytes = 0;
    }

    private void write(List<PutRequest> batch) {
        PutRequest first = batch.get(0);
        try {
            if (batch.size() == 1) {
                target.repeat(EtcdMethod.PUT, first, Empty.parser());
            } else {
                TxnRequest.Builder txn = TxnRequest.newBuilder();
                batch.forEach(put -> txn.addSuccess(RequestOp.newBuilder().setRequestPut(put)));
                target.repeat(EtcdMethod.TXN, txn.build(), Empty.parser());
            }
        } catch (EtcdException e) {
            boolean tooLarge = EtcdError.REQUEST_TOO_LARGE.matches(e)
                    || EtcdError.TOO_MANY_OPS.matches(e)
                    || (RangeScan.isTooLarge(e) && !EtcdError.NO_SPACE.matches(e));
            if (!tooLarge && !EtcdError.LEASE_NOT_FOUND.matches(e)) {
                throw target.failed(e);
            }
            if (batch.size() > 1) {
                write(batch.subList(0, batch.size() / 2));
                write(batch.subList(batch.size() / 2, batch.size()));
            } else if (tooLarge) {
                throw new CopyException(
                        target + " refuses the key '" + first.getKey().toStringUtf8() + "' of "
                                + first.getSerializedSize() + " bytes: raise its --max-request-bytes");
            }
        }
    }
}
