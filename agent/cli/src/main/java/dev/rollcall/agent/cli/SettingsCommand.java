package dev.rollcall.agent.cli;

import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Base class of {@code dump}, {@code diff} and {@code apply}. They make many calls on one connection, and outlast a change of the leader. */
abstract class SettingsCommand extends AuthCommand.Change implements Callable<Integer> {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final int MAX_ITEMS = 50;
    private static final int MAX_BATCH_CHARACTERS = 16 << 10;

    private @Nullable BlockingEtcdClient store;
    private boolean hasResponded;

    /** Returns the exit code. */
    abstract int execute();

    @Override
    public Integer call() {
        try {
            return execute();
        } finally {
            if (store != null) {
                store.close();
            }
        }
    }

    @Override
    final <T> T withStore(Function<BlockingEtcdClient, T> use) {
        if (store == null) {
            store = etcdClient();
        }
        store.useToken(token());
        return use.apply(store);
    }

    /** The working directory is a checkout, in which no secret may appear. */
    @Override
    final boolean createsPasswords() {
        return false;
    }

    /** Repeats a step that does no harm if it runs twice. An endpoint that has never responded is probably wrong. */
    final <T> T patiently(Supplier<T> step) {
        long endNanos = System.nanoTime() + PATIENCE.toNanos();
        while (true) {
            try {
                T result = step.get();
                hasResponded = true;
                return result;
            } catch (CommandException e) {
                if (!e.mayPass() || !hasResponded || System.nanoTime() - endNanos > 0) {
                    throw e;
                }
                LockSupport.parkNanos(PAUSE.toNanos());
            }
        }
    }

    /** Divides a list into those that fit into a request. */
    static <T> List<List<T>> batches(List<T> items, Function<T, JsonObject> encode) {
        List<List<T>> batches = new ArrayList<>();
        int from = 0;
        int characters = 0;
        for (int i = 0; i < items.size(); i++) {
            int size = encode.apply(items.get(i)).encode().length();
            if (i > from && (i - from == MAX_ITEMS || characters + size > MAX_BATCH_CHARACTERS)) {
                batches.add(items.subList(from, i));
                from = i;
                characters = 0;
            }
            characters += size;
        }
        if (from < items.size()) {
            batches.add(items.subList(from, items.size()));
        }
        return batches;
    }
}
