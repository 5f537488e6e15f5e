package dev.rollcall.registry.core.table.records;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.mirror.KeyMirror;
import dev.rollcall.registry.core.table.records.RecordReader.InstanceName;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Watches all instances without holding any, for a table of single services that needs to know when anything changes, or which
 * names exist. The names are a Bloom filter, so that their memory is fixed. Confined to its loop.
 */
final class RegistryWatch implements KeyMirror.Listener {
    /** With 50,000 services, one of 1,000 other names seems to exist. */
    private static final int BITS = 1 << 20;

    private static final int HASHES = 4;
    private static final int PAGE_KEYS = 4_000;
    private static final long CALL_TIMEOUT_MS = 10_000;

    private final EventLoop loop;
    private final KeyValue store;
    private final Consumer<String> onChange;
    private final KeyMirror mirror;
    private final Promise<Void> opened = Promise.promise();
    /** Differs between agents, so that no name passes the filters of all. */
    private final long seed;

    private final BitSet names = new BitSet();
    private @Nullable Future<Void> namesRead;
    private long index;
    private boolean watching;
    private boolean closed;

    /** @param onChange receives the service of each change */
    RegistryWatch(EventLoop loop, KeyValue store, Consumer<String> onChange) {
        this.loop = loop;
        this.store = store;
        this.onChange = onChange;
        this.seed = loop.random().nextLong();
        this.mirror = KeyMirror.ofChanges(loop, store, InstanceRecord.INSTANCES, this, 0);
        mirror.start();
    }

    /** Returns a revision since which no instance has changed. */
    Future<Long> index() {
        return opened.future().map(none -> index);
    }

    /** Reads the existing names, once. The watch adds those that appear meanwhile. */
    Future<Void> readNames() {
        if (namesRead == null) {
            Promise<Void> read = Promise.promise();
            namesRead = read.future().onFailure(cause -> close());
            opened.future().onComplete(open -> readNames(InstanceRecord.INSTANCES, read), read::fail);
        }
        return namesRead;
    }

    private void readNames(String from, Promise<Void> read) {
        KeyValue.Range rest = new KeyValue.Range(from, RecordReader.END, PAGE_KEYS, true, 0, false);
        loop.withTimeout(CALL_TIMEOUT_MS, store.range(rest)).onComplete(page -> addNames(page, read), read::fail);
    }

    private void addNames(KeyValue.Page page, Promise<Void> read) {
        String next = "";
        for (KeyValue.Pair pair : page.pairs()) {
            InstanceName name = InstanceName.of(pair.key());
            if (name != null) {
                add(name.service());
            }
            // '0' follows '/', so that the other instances of the service are skipped.
            next = name == null ? pair.key() + "\0" : InstanceRecord.INSTANCES + name.service() + "0";
        }
        if (closed) {
            read.fail("the watch has ended");
        } else if (page.more() && !page.pairs().isEmpty()) {
            readNames(next, read);
        } else {
            read.complete();
        }
    }

    boolean hasNames() {
        return namesRead != null && namesRead.succeeded();
    }

    /** Whether the store certainly has no instance of a service, as far as the watch has delivered its changes. */
    boolean lacks(String service) {
        if (!hasNames() || !watching) {
            return false;
        }
        long hash = hash(service);
        for (int i = 0; i < HASHES; i++) {
            if (!names.get(bit(hash, i))) {
                return true;
            }
        }
        return false;
    }

    /** Notes that a service exists. */
    void add(String service) {
        long hash = hash(service);
        for (int i = 0; namesRead != null && i < HASHES; i++) {
            names.set(bit(hash, i));
        }
    }

    private long hash(String service) {
        long hash = seed;
        for (int i = 0; i < service.length(); i++) {
            hash = (hash ^ service.charAt(i)) * 0x9E3779B97F4A7C15L;
            hash ^= hash >>> 29;
        }
        return hash;
    }

    private static int bit(long hash, int number) {
        return (int) (hash + number * (hash >>> 32)) & (BITS - 1);
    }

    boolean isClosed() {
        return closed;
    }

    void close() {
        closed = true;
        watching = false;
        mirror.close();
        opened.tryFail("the watch has ended");
    }

    @Override
    public void changed(long revision, List<Change> changes) {
        index = index == 0 || !changes.isEmpty() ? revision : index;
        for (Change change : changes) {
            InstanceName name = InstanceName.of(change.pair().key());
            if (name != null) {
                add(name.service());
                onChange.accept(name.service());
            }
        }
    }

    @Override
    public void watching(boolean identified) {
        watching = true;
        opened.tryComplete();
    }

    @Override
    public void failed(Throwable cause) {
        watching = false;
        if (opened.tryFail(cause)) {
            close();
        }
    }

    @Override
    public void lost(String reason) {
        close();
    }
}
