package dev.rollcall.agent.store.etcd.maintenance;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import dev.rollcall.agent.store.etcd.serving.ServedStream;
import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.agent.transport.call.Failures;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.storage.api.SnapshotResponse;
import dev.rollcall.storage.files.Sha256;
import java.security.MessageDigest;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One Snapshot call: sends a snapshot of the state in pieces of 32 KiB and then the SHA-256 of all data, at the speed
 * of the client. Format of etcd v3.6, {@code v3rpc/maintenance.go}.
 */
public final class SnapshotStream extends ServedStream {
    private static final Logger LOG = LoggerFactory.getLogger(SnapshotStream.class);
    private static final int PIECE_BYTES = 32 << 10;
    /** Size of a read from disk. */
    private static final int READ_BYTES = 16 * PIECE_BYTES;

    private final MemberRuntime runtime;
    private final StateSnapshots copies;
    private final MessageDigest sha = Sha256.create();
    private StateSnapshots.@Nullable Snapshot snapshot;
    private long sent;
    private boolean requested;
    private boolean reading;

    public SnapshotStream(MemberRuntime runtime, StateSnapshots copies, StreamSink sink) {
        super(sink);
        this.runtime = runtime;
        this.copies = copies;
    }

    @Override
    protected void receive(byte[] message) {
        if (requested) {
            return;
        }
        requested = true;
        copies.save().onComplete(made -> {
            if (made.failed()) {
                end(Failures.asEtcd(made.cause()));
            } else if (ended()) {
                close(made.result());
            } else {
                snapshot = made.result();
                readNext();
            }
        });
    }

    private void readNext() {
        StateSnapshots.Snapshot from = snapshot;
        if (ended() || from == null) {
            return;
        }
        if (!sink.writable()) {
            sink.onWritable(this::readNext);
            return;
        }
        int length = (int) Math.min(READ_BYTES, from.sizeBytes() - sent);
        if (length == 0) {
            sink.send(piece(ByteString.copyFrom(sha.digest()), 0));
            end(null);
            return;
        }
        reading = true;
        long offset = sent;
        Callable<byte[]> readAndHash = () -> {
            byte[] bytes = from.read(offset, length);
            sha.update(bytes);
            return bytes;
        };
        runtime.workers().run(readAndHash).onComplete(read -> {
            reading = false;
            if (ended()) {
                close(from);
            } else if (read.failed()) {
                end(Failures.asEtcd(read.cause()));
            } else {
                send(from, read.result());
                readNext();
            }
        });
    }

    private void send(StateSnapshots.Snapshot from, byte[] bytes) {
        for (int at = 0; at < bytes.length; at += PIECE_BYTES) {
            int length = Math.min(PIECE_BYTES, bytes.length - at);
            sent += length;
            sink.send(piece(UnsafeByteOperations.unsafeWrap(bytes, at, length), from.sizeBytes() - sent));
        }
    }

    private static byte[] piece(ByteString bytes, long remaining) {
        return SnapshotResponse.newBuilder()
                .setBlob(bytes)
                .setRemainingBytes(remaining)
                .setVersion(Version.STORAGE)
                .build()
                .toByteArray();
    }

    private void close(StateSnapshots.Snapshot done) {
        Callable<Boolean> delete = () -> {
            done.close();
            return true;
        };
        runtime.workers()
                .run(delete)
                .onFailure(e -> LOG.warn("cannot delete a temporary snapshot file: {}", e.getMessage()));
    }

    @Override
    protected void release() {
        if (snapshot != null && !reading) {
            close(snapshot);
        }
    }
}
