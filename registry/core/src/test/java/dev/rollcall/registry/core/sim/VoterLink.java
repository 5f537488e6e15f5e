package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.fixture.InMemoryKeyValue.Listing;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.KeyValue.Watch;
import dev.rollcall.registry.core.store.KeyValue.WatchHandler;
import dev.rollcall.registry.core.store.KeyValueException;
import dev.rollcall.registry.core.store.Pacing;
import dev.rollcall.registry.core.store.mirror.CatchUp;
import dev.rollcall.registry.platform.pacing.Crowd;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The connection of one agent of a crowd. Each message costs its voter time, in the proportions of a real one. When the voter ends,
 * all calls and watches fail, and the next call connects to another.
 */
final class VoterLink implements CatchUp.Store {
    static final long CONNECT_US = 1_500;
    static final long CALL_US = 150;
    /** For each voter. */
    static final long WRITE_US = 100;

    static final long MESSAGE_US = 30;
    static final long PAIR_US = 10;

    private static final int PAGE_PAIRS = 256;

    private final Events events;
    private final SplittableRandom random;
    private final CrowdStore store;
    private final SimulatedProcess process;
    private final Pacing pacing;
    private LongConsumer onConfirmed = ageMs -> {};
    private @Nullable Connection connection;
    private Runnable afterRequest = () -> {};

    private static final class Connection {
        final BusyVoter voter;
        /** What has to fail when the connection ends. */
        final Set<Runnable> open = new LinkedHashSet<>();

        Connection(BusyVoter voter) {
            this.voter = voter;
        }
    }

    VoterLink(Events events, SplittableRandom random, CrowdStore store, SimulatedProcess process, boolean member) {
        this.events = events;
        this.random = random;
        this.store = store;
        this.process = process;
        this.pacing = member ? Pacing.NONE : new CatchUp(process, this);
    }

    /** Runs an action as soon as the agent has next sent a request for admission to a voter. */
    void afterNextRequest(Runnable action) {
        afterRequest = action;
    }

    @SuppressWarnings("unchecked")
    KeyValue keyValue() {
        return StoreLink.proxy(KeyValue.class, (link, method, arguments) -> switch (method.getName()) {
            case "pacing" -> pacing;
            case "onConfirmed" -> {
                onConfirmed = (LongConsumer) arguments[0];
                yield null;
            }
            case "onMissingAgents" -> null;
            case "scan" -> scan((String) arguments[0], (Consumer<List<Pair>>) arguments[2]);
            case "watch", "watchKey", "watchLease" -> new BusyWatch(method, arguments);
            default -> call(method, arguments);
        });
    }

    /** Ends the connection if its voter has ended or has lost the quorum. */
    void review() {
        if (connection != null && !(connection.voter.isUp() && store.hasQuorum())) {
            disconnect();
        }
    }

    void disconnect() {
        Connection ended = connection;
        connection = null;
        if (ended != null) {
            List.copyOf(ended.open).forEach(Runnable::run);
        }
    }

    /** Sends a request. If it cannot be answered, {@code fail} runs instead, until it is taken from the connection. */
    private void send(Runnable fail, Consumer<Connection> atVoter) {
        if (connection == null && store.hasQuorum()) {
            List<BusyVoter> up = store.voters.stream().filter(BusyVoter::isUp).toList();
            connection = new Connection(up.get(random.nextInt(up.size())));
            connection.voter.add(CONNECT_US, () -> {});
        }
        Connection used = connection;
        if (used == null) {
            fail.run();
            return;
        }
        used.open.add(fail);
        events.after(1, () -> {
            if (used.equals(connection)) {
                atVoter.accept(used);
            }
        });
    }

    private void respond(Runnable task) {
        process.deliver(1, task);
    }

    private static KeyValueException unavailable() {
        return new KeyValueException(14, "the connection is lost");
    }

    private Future<?> call(Method method, Object[] arguments) {
        boolean renews = method.getName().equals("renew");
        long sentMs = events.nowMs();
        Promise<Object> response = Promise.promise();
        Runnable fail = () -> respond(() -> response.tryFail(unavailable()));
        send(
                fail,
                used -> used.voter.add(() -> {
                    long revision = store.keys.revision();
                    Future<?> result = (Future<?>) StoreLink.invoke(store.keys, method, arguments);
                    if (renews) {
                        store.renewed((Long) arguments[0]);
                    } else {
                        used.voter.called(used);
                    }
                    if (store.keys.revision() != revision || result.result() instanceof KeyValue.Grant) {
                        store.voters.forEach(voter -> voter.add(WRITE_US, () -> {}));
                    }
                    // Samples that an agent asks for together share a call.
                    long costUs = method.getName().equals("sample") ? CALL_US / 2 : CALL_US;
                    return new BusyVoter.Result(costUs + PAIR_US * pairsIn(result.result()), () -> {
                        used.open.remove(fail);
                        respond(() -> {
                            if (renews) {
                                onConfirmed.accept(events.nowMs() - sentMs);
                            }
                            if (!response.future().isComplete()) {
                                response.complete(result.result(), result.cause());
                            }
                        });
                    });
                }));
        return response.future();
    }

    private static int pairsIn(@Nullable Object result) {
        if (result instanceof KeyValue.Sample sample) {
            return sample.pairs().size();
        }
        if (result instanceof KeyValue.Page page) {
            return page.pairs().size();
        }
        return result instanceof KeyValue.TxnResult txn ? txn.found().size() : 0;
    }

    private Future<KeyValue.Scan> scan(String prefix, Consumer<List<Pair>> pages) {
        Promise<KeyValue.Scan> done = Promise.promise();
        readPage(prefix, null, 0, pages, done);
        return done.future();
    }

    private void readPage(
            String prefix, @Nullable Listing begun, int from, Consumer<List<Pair>> pages, Promise<KeyValue.Scan> done) {
        Runnable fail = () -> respond(() -> done.tryFail(unavailable()));
        send(
                fail,
                used -> used.voter.add(() -> {
                    used.voter.called(used);
                    Listing all =
                            begun != null ? begun : store.keys.list(prefix).result();
                    int to = Math.min(all.pairs().size(), from + PAGE_PAIRS);
                    return new BusyVoter.Result(CALL_US + PAIR_US * (to - from), () -> {
                        used.open.remove(fail);
                        respond(() -> {
                            try {
                                pages.accept(all.pairs().subList(from, to));
                            } catch (CancellationException notNeeded) {
                                done.tryFail(notNeeded);
                                return;
                            }
                            if (to < all.pairs().size()) {
                                readPage(prefix, all, to, pages, done);
                            } else {
                                done.tryComplete(new KeyValue.Scan(all.revision(), 0));
                            }
                        });
                    });
                }));
    }

    @Override
    public Pacing.Ticket ask(CatchUp.Answers answers) {
        Place place = new Place(answers);
        send(place.fail, used -> used.voter.add(CALL_US, () -> place.enter(used)));
        if (connection != null) {
            afterRequest.run();
        }
        return () -> events.after(1, place::leave);
    }

    @Override
    public boolean isOutage(Throwable cause) {
        return KeyValueException.isOutage(cause);
    }

    @Override
    public Crowd crowd() {
        return store.crowd;
    }

    private final class Place {
        private final CatchUp.Answers answers;
        private final Runnable fail;
        private Runnable leave = () -> {};
        private boolean left;

        Place(CatchUp.Answers answers) {
            this.answers = answers;
            this.fail = () -> {
                leave();
                respond(() -> answers.ended(unavailable()));
            };
        }

        void enter(Connection used) {
            if (!left) {
                respond(answers::queued);
                leave = used.voter.enter(used, () -> respond(answers::admitted));
            }
        }

        void leave() {
            left = true;
            leave.run();
            if (connection != null) {
                connection.open.remove(fail);
            }
        }
    }

    /** The changes that wait for the voter's processor are sent as one message. */
    private final class BusyWatch implements Watch, WatchHandler {
        private final WatchHandler handler;
        private final Promise<Void> opened = Promise.promise();
        private final Runnable fail;
        private final List<Change> unsent = new ArrayList<>();
        private @Nullable Connection used;
        private @Nullable Watch open;
        private long unsentRevision;
        private boolean closed;

        BusyWatch(Method method, Object[] arguments) {
            fail = () -> closed(unavailable());
            handler = (WatchHandler) arguments[arguments.length - 1];
            arguments[arguments.length - 1] = this;
            send(
                    fail,
                    at -> at.voter.add(CALL_US / 2, () -> {
                        if (!closed && at.equals(connection)) {
                            used = at;
                            deliver(opened::complete);
                            open = (Watch) StoreLink.invoke(store.keys, method, arguments);
                        }
                    }));
        }

        private void deliver(Runnable event) {
            respond(() -> {
                if (!closed) {
                    event.run();
                }
            });
        }

        @Override
        public void changes(long revision, List<Change> changes) {
            boolean first = unsentRevision == 0;
            unsentRevision = revision;
            unsent.addAll(changes);
            if (first && used != null) {
                used.voter.add(() -> {
                    long through = unsentRevision;
                    List<Change> sent = List.copyOf(unsent);
                    unsent.clear();
                    unsentRevision = 0;
                    return new BusyVoter.Result(
                            MESSAGE_US + PAIR_US * sent.size(), () -> deliver(() -> handler.changes(through, sent)));
                });
            }
        }

        @Override
        public void compacted(long compactRevision) {
            deliver(() -> handler.compacted(compactRevision));
        }

        @Override
        public void closed(Throwable cause) {
            release();
            deliver(() -> {
                closed = true;
                handler.closed(cause);
            });
        }

        private void release() {
            if (open != null) {
                open.close();
            }
            if (connection != null) {
                connection.open.remove(fail);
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
