package dev.rollcall.agent.store.disk;

import dev.rollcall.agent.store.metrics.MemberEvents;
import dev.rollcall.agent.store.port.StateSnapshots;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.sqlite.DamagedFileException;
import dev.rollcall.storage.sqlite.SqliteSnapshots;
import dev.rollcall.storage.sqlite.StateCopy;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/** {@link StateSnapshots} of the local member. */
public record LocalStateSnapshots(Vertx vertx, SqliteSnapshots snapshots, MemberEvents events)
        implements StateSnapshots {
    @Override
    public Future<Snapshot> save() {
        long beganNanos = System.nanoTime();
        Future<Snapshot> saved = onCallersLoop("snapshot", snapshots.save()).map(FileSnapshot::new);
        return saved.onSuccess(copy -> events.copied(System.nanoTime() - beganNanos));
    }

    @Override
    public Future<Void> defragment() {
        long beganNanos = System.nanoTime();
        return onCallersLoop("defragmentation", snapshots.defragment())
                .onSuccess(done -> events.defragmented(System.nanoTime() - beganNanos))
                .mapEmpty();
    }

    /** Completes on the caller's event loop. */
    private <T> Future<T> onCallersLoop(String what, CompletableFuture<T> work) {
        return VertxEventLoop.completeOn(vertx.getOrCreateContext(), Future.fromCompletionStage(work))
                .recover(failure -> Future.failedFuture(toEtcd(what, failure)));
    }

    private static Throwable toEtcd(String what, Throwable failure) {
        Throwable cause =
                failure instanceof CompletionException && failure.getCause() != null ? failure.getCause() : failure;
        return cause instanceof IOException || cause instanceof DamagedFileException
                ? new EtcdException(GrpcStatus.UNAVAILABLE, "rollcall: " + what + " failed: " + cause.getMessage())
                : cause;
    }

    private record FileSnapshot(StateCopy copy) implements Snapshot {
        @Override
        public long sizeBytes() {
            return copy.sizeBytes();
        }

        @Override
        public byte[] read(long offset, int length) throws IOException {
            return copy.read(offset, length);
        }

        @Override
        public void close() throws IOException {
            copy.close();
        }
    }
}
