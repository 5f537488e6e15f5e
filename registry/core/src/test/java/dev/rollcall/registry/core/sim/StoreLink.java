package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Grant;
import dev.rollcall.registry.core.store.KeyValue.Put;
import dev.rollcall.registry.core.store.KeyValue.Watch;
import dev.rollcall.registry.core.store.KeyValue.WatchHandler;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.registry.core.store.mirror.CatchUp;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The network between one run of an agent and the store: it delays, reorders and loses calls, and cuts watches. */
final class StoreLink {
    /** Longest time that a message takes. */
    static final long MAX_DELAY_MS = 300;
    /** Time after which a connection notices that its peer is unreachable. */
    private static final long KEEPALIVE_MS = 8_000;

    private static final long MAX_QUEUE_MS = 3_000;
    private static final int UNKNOWN = 2;
    private static final int UNAVAILABLE = 14;

    private final Events events;
    private final SplittableRandom random;
    private final SimulatedStore store;
    private final SimulatedProcess process;
    private final Consumer<Put> onPut;
    private final List<LinkedWatch> watches = new ArrayList<>();
    private final List<LinkedWatch> silenced = new ArrayList<>();
    private long silentUntilMs = -1;
    private boolean cut;
    private boolean losingResponses;
    private long listMs;

    /** @param onPut is told what the agent writes, when it sends it */
    StoreLink(
            Events events,
            SplittableRandom random,
            SimulatedStore store,
            SimulatedProcess process,
            Consumer<Put> onPut) {
        this.events = events;
        this.random = random;
        this.store = store;
        this.process = process;
        this.onPut = onPut;
    }

    KeyValue keyValue() {
        Pacing pacing = new CatchUp(process, new Queue());
        return proxy(KeyValue.class, (link, method, arguments) -> {
            if (method.getName().equals("pacing")) {
                return pacing;
            }
            if (method.getName().equals("onMissingAgents")) {
                passNoticesTo(arguments[0]);
                return null;
            }
            if (method.getName().equals("scan")) {
                return scan(method, arguments);
            }
            if (method.getName().equals("onConfirmed")) {
                return null;
            }
            if (method.getReturnType() == Watch.class) {
                return new LinkedWatch(method, arguments);
            }
            return call(method, arguments);
        });
    }

    @SuppressWarnings("unchecked")
    private void passNoticesTo(Object listener) {
        store.noticeListeners.add((keys, missing) -> {
            if (!cut) {
                process.deliver(delayMs(), () -> ((BiConsumer<List<String>, Boolean>) listener).accept(keys, missing));
            }
        });
    }

    void setCut(boolean isCut) {
        cut = isCut;
        if (cut) {
            silenceWatches(KEEPALIVE_MS);
        }
    }

    /** Sets how long the pages of a list take. */
    void setListTime(long ms) {
        listMs = ms;
    }

    void setLosingResponses(boolean losing) {
        losingResponses = losing;
    }

    /** The open watches deliver nothing more, and end after a time. */
    void silenceWatches(long endMs) {
        List.copyOf(watches).forEach(watch -> watch.silence(endMs));
    }

    boolean wasSilentWithin(long lastMs) {
        return silentUntilMs >= events.nowMs() - lastMs;
    }

    /** Ends the watches that are silent. */
    void endSilence() {
        silenced.forEach(watch -> process.deliver(0, watch::end));
        silenced.clear();
    }

    private Future<?> call(Method method, Object[] arguments) {
        if (method.getName().equals("txn")) {
            ((List<?>) arguments[1])
                    .stream().filter(Put.class::isInstance).map(Put.class::cast).forEach(onPut);
        }
        Promise<Object> response = Promise.promise();
        Runnable lose = () -> process.deliver(random.nextLong(KEEPALIVE_MS), () -> response.fail(unavailable()));
        events.after(delayMs(), () -> {
            if (cut) {
                lose.run();
                return;
            }
            Future<?> result = (Future<?>) invoke(store.keys, method, arguments);
            store.observe();
            if (result.result() instanceof Grant grant) {
                store.granted(grant.leaseId(), grant.ttlSeconds());
            } else if (result.succeeded() && method.getName().equals("renew")) {
                store.renewed((Long) arguments[0]);
            }
            if (losingResponses && random.nextBoolean()) {
                lose.run();
            } else {
                long pagesMs = method.getName().equals("scan") && !(boolean) arguments[1] ? listMs : 0;
                process.deliver(delayMs() + pagesMs, () -> response.complete(result.result(), result.cause()));
            }
        });
        return response.future();
    }

    /** A reader waits for a long list as long as pages arrive. The last one has all pairs. */
    @SuppressWarnings("unchecked")
    private Future<?> scan(Method method, Object[] arguments) {
        Consumer<List<KeyValue.Pair>> reader = (Consumer<List<KeyValue.Pair>>) arguments[2];
        for (long ms = 1_000; ms < listMs; ms += 1_000) {
            process.deliver(ms, () -> reader.accept(List.of()));
        }
        List<KeyValue.Pair> all = new ArrayList<>();
        arguments[2] = (Consumer<List<KeyValue.Pair>>) all::addAll;
        return call(method, arguments).map(end -> {
            reader.accept(all);
            return end;
        });
    }

    private long delayMs() {
        return 1 + random.nextLong(random.nextInt(50) == 0 ? MAX_DELAY_MS : 5);
    }

    private static KeyValueException unavailable() {
        return new KeyValueException(UNAVAILABLE, "the connection is lost");
    }

    static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    static Object invoke(Object target, Method method, Object[] arguments) {
        try {
            return method.invoke(target, arguments);
        } catch (InvocationTargetException | IllegalAccessException e) {
            throw new AssertionError(method.getName() + " failed", e.getCause());
        }
    }

    /** The queue of a voter, in which other agents are sometimes ahead. Like etcd, a store without an id has none. */
    private final class Queue implements CatchUp.Store {
        @Override
        public Pacing.Ticket ask(CatchUp.Answers answers) {
            long waitMs = random.nextInt(10) == 0 ? random.nextLong(MAX_QUEUE_MS) : 0;
            process.deliver(delayMs(), () -> {
                if (cut || store.isDown()) {
                    process.deliver(cut ? random.nextLong(KEEPALIVE_MS) : 0, () -> answers.ended(unavailable()));
                } else if (store.keys.isIdentified()) {
                    answers.queued();
                    process.deliver(waitMs, answers::admitted);
                } else {
                    answers.ended(new KeyValueException(UNKNOWN, "mvcc: watcher range is empty"));
                }
            });
            return Pacing.Ticket.NONE;
        }

        @Override
        public boolean isOutage(Throwable cause) {
            return KeyValueException.isOutage(cause);
        }

        @Override
        public Crowd crowd() {
            return Crowd.NONE;
        }
    }

    /** A watch whose events arrive late, but in order. */
    private final class LinkedWatch implements Watch {
        private final WatchHandler handler;
        private final Promise<Void> opened = Promise.promise();
        private @Nullable Watch open;
        private long lastArrivalMs;
        private boolean silent;
        private boolean closed;

        LinkedWatch(Method method, Object[] arguments) {
            int last = arguments.length - 1;
            handler = (WatchHandler) arguments[last];
            arguments[last] = proxy(WatchHandler.class, (ignored, event, content) -> {
                if (!silent) {
                    send(delayMs(), () -> invoke(handler, event, content));
                }
                return null;
            });
            watches.add(this);
            events.after(delayMs(), () -> {
                if (cut) {
                    silence(KEEPALIVE_MS);
                } else if (!closed && !silent) {
                    if (!store.isDown()) {
                        send(delayMs(), opened::complete);
                    }
                    open = (Watch) invoke(store.keys, method, arguments);
                }
            });
        }

        void silence(long endMs) {
            if (!silent) {
                silent = true;
                silentUntilMs = Math.max(silentUntilMs, events.nowMs() + endMs);
                release();
                silenced.add(this);
                send(endMs, this::end);
            }
        }

        void end() {
            if (!closed) {
                closed = true;
                handler.closed(unavailable());
            }
        }

        private void send(long delayMs, Runnable event) {
            lastArrivalMs = Math.max(lastArrivalMs, events.nowMs() + delayMs);
            process.deliver(lastArrivalMs - events.nowMs(), () -> {
                if (!closed) {
                    event.run();
                }
            });
        }

        private void release() {
            watches.remove(this);
            if (open != null) {
                open.close();
            }
        }

        @Override
        public Future<Void> opened() {
            return opened.future();
        }

        @Override
        public void abort() {
            close();
        }

        @Override
        public void close() {
            closed = true;
            release();
        }
    }
}
