package dev.rollcall.registry.local;

import dev.rollcall.common.store.KeySource;
import dev.rollcall.common.store.Pacing;
import dev.rollcall.registry.mirror.StoreSource;
import dev.rollcall.registry.port.KeyValue.Change;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The keys of one instance as the source of a mirror. They are read together with those of other instances. Their watches open only
 * after the steps that follow a read, because these usually put the keys on a lease that is watched anyway. Confined to its loop.
 */
final class InstanceSource implements KeySource<Change> {
    private final Registration.Shared shared;
    private final StoreSource keys;
    private final Consumer<Runnable> whenIdle;

    /** @param whenIdle see {@link InstanceReconciler#whenIdle} */
    InstanceSource(Registration.Shared shared, List<String> names, Consumer<Runnable> whenIdle) {
        this.shared = shared;
        this.keys = StoreSource.ofKeys(shared.store(), names);
        this.whenIdle = whenIdle;
    }

    @Override
    public Future<Long> list(Consumer<List<Change>> pages) {
        return shared.batches().read(keys.keys()).map(read -> {
            pages.accept(
                    read.found().stream().map(pair -> new Change(pair, false)).toList());
            return read.revision();
        });
    }

    @Override
    public Future<Sample> sample(Query query) {
        return keys.sample(query);
    }

    @Override
    public Watch watch(long fromRevision, Handler<Change> handler) {
        DeferredWatch watch = new DeferredWatch();
        shared.loop().run(() -> {
            if (!watch.closed) {
                whenIdle.accept(() -> watch.open(fromRevision, handler));
            }
        });
        return watch;
    }

    @Override
    public Version version(Change change) {
        return keys.version(change);
    }

    @Override
    public Pacing pacing() {
        return keys.pacing();
    }

    private final class DeferredWatch implements Watch {
        private final Promise<Void> opened = Promise.promise();
        private @Nullable Watch open;
        private boolean closed;

        void open(long fromRevision, Handler<Change> handler) {
            if (!closed) {
                open = keys.watch(fromRevision, handler);
                open.opened().onSuccess(opened::complete);
            }
        }

        @Override
        public Future<Void> opened() {
            return opened.future();
        }

        @Override
        public void close() {
            end(Watch::close);
        }

        @Override
        public void abort() {
            end(Watch::abort);
        }

        private void end(Consumer<Watch> how) {
            closed = true;
            if (open != null) {
                how.accept(open);
            }
        }
    }
}
