package dev.rollcall.registry.core.liveness;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import dev.rollcall.registry.core.checks.Probes;
import dev.rollcall.registry.model.HostPort;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.PortProtocol;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.vertx.core.Future;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Probes ports again and again, for everyone in an agent who wants to know whether a process is behind one. It decides nothing. Confined to
 * its loop.
 *
 * <p>Urgent, ordinary and background probes each have a budget of their own, so that thousands of one kind do not delay another.
 */
public final class Prober {
    public static final long INTERVAL_MS = 2_500;
    static final int MAX_RUNNING = 64;

    private static final Logger LOG = LoggerFactory.getLogger(Prober.class);
    private static final long WINDOW_MS = 100;
    private static final int MAX_STARTS_PER_WINDOW = 20;

    /** More than one, because a listener that is closing can drop a probe. */
    private static final int MAX_RUNNING_PER_WATCH = 2;

    private static final int MAX_FOREIGN = 10_000;

    /** MySQL locks a host out after 100. From this number on, a port counts as a proxy without a process. */
    private static final int MAX_FAILED_LOGINS = 80;

    private final EventLoop loop;
    private final Function<EventLoop, Probes> newProbes;
    private final double phase;
    private final Lane urgent = new Lane();
    private final Lane ordinary = new Lane();
    private final Lane background = new Lane();

    /** How often each port has responded in another protocol than expected. MySQL and OpenSSH count each time as a failed login. */
    private final Map<HostPort, Integer> foreign = new HashMap<>();

    private @Nullable Probes probes;
    private long watches;

    public record Target(HostPort address, PortProtocol protocol) {}

    /**
     * When a port is probed.
     *
     * @param delayMs before the first probe
     * @param firstIntervalMs it doubles with each probe. Probes are urgent until it has reached the last one
     * @param inBackground whether nothing waits for the results
     */
    public record Pace(long delayMs, long firstIntervalMs, long intervalMs, boolean inBackground) {}

    public Prober(EventLoop loop, Function<EventLoop, Probes> newProbes) {
        this.loop = loop;
        this.newProbes = newProbes;
        this.phase = loop.random().nextDouble();
    }

    /** Probes a port until the result is closed. The listener runs on the loop. */
    public Watch watch(Target target, Pace pace, Consumer<Outcome> listener) {
        Watch watch = new Watch(target, pace, listener);
        watch.enqueue(pace.delayMs());
        return watch;
    }

    /** Returns the time until this agent's own random moment in a period. All agents lose the store at once, and probe the same ports. */
    long phaseMs(long periodMs) {
        return periodMs <= 1 ? 0 : Math.floorMod(Math.round(phase * (double) periodMs) - loop.monotonicMs(), periodMs);
    }

    /** Whether a target gets only the beginning of a handshake instead of the probe that it asks for. */
    boolean spares(Target target) {
        return target.protocol() != PortProtocol.NONE && foreign.containsKey(target.address());
    }

    /** Only a whole connection tells a process from its proxy. So a watch that asks just for that gets one at doubling pauses. */
    private static boolean isWorthALogin(PortProtocol protocol, long sequence) {
        return protocol == PortProtocol.TCP && sequence != 2 && Long.bitCount(sequence) == 1;
    }

    /** Releases the sockets. The owners of watches close those. */
    public void close() {
        if (probes != null) {
            probes.close();
        }
        probes = null;
    }

    private Future<Outcome> probe(Target target, long sequence) {
        if (probes == null) {
            probes = newProbes.apply(loop);
        }
        HostPort address = target.address();
        if (target.protocol() == PortProtocol.TCP && foreign.getOrDefault(address, 0) >= MAX_FAILED_LOGINS) {
            return Future.succeededFuture(Outcome.DROPPED);
        }
        boolean isSpared = spares(target) && !isWorthALogin(target.protocol(), sequence);
        try {
            return probes.ofPort(address, isSpared ? PortProtocol.NONE : target.protocol())
                    .run()
                    .map(result -> note(address, result.outcome()));
        } catch (InvalidServiceException unusable) {
            return Future.succeededFuture(Outcome.INCONCLUSIVE);
        }
    }

    private Outcome note(HostPort address, Outcome outcome) {
        if (outcome == Outcome.DROPPED) {
            foreign.remove(address);
        } else if (outcome == Outcome.WARN) {
            if (foreign.size() >= MAX_FOREIGN) {
                foreign.clear();
            }
            if (foreign.merge(address, 1, Integer::sum) == MAX_FAILED_LOGINS) {
                LOG.warn(
                        "the rule protect does not keep {} until this agent restarts: its server has counted {} probes as failed logins",
                        address,
                        MAX_FAILED_LOGINS);
            }
            return Outcome.PASS;
        }
        return outcome;
    }

    /** The probes of one port for one listener. */
    public final class Watch {
        private final long number = watches++;
        private final Target target;
        private final Consumer<Outcome> listener;
        private Pace pace;
        private long nextIntervalMs;
        private Lane lane = ordinary;
        private long dueMs;
        private int running;
        private long started;
        private long newestResult;

        private Watch(Target target, Pace pace, Consumer<Outcome> listener) {
            this.target = target;
            this.pace = pace;
            this.nextIntervalMs = pace.firstIntervalMs();
            this.listener = listener;
        }

        /** Changes the pace from the next probe on. */
        void setPace(Pace next) {
            pace = next;
        }

        /** Ends the probes. Those that still run have no result. */
        public void close() {
            lane.queue.remove(this);
            newestResult = Long.MAX_VALUE;
        }

        private void enqueue(long delayMs) {
            lane = nextIntervalMs < pace.intervalMs() ? urgent : pace.inBackground() ? background : ordinary;
            dueMs = loop.monotonicMs() + delayMs;
            lane.queue.add(this);
            lane.runLater();
        }

        private void start(Lane of) {
            long intervalMs = Math.max(pace.firstIntervalMs(), Math.min(nextIntervalMs, pace.intervalMs()));
            nextIntervalMs = 2 * intervalMs;
            enqueue(intervalMs);
            if (running == MAX_RUNNING_PER_WATCH) {
                return;
            }
            long sequence = ++started;
            running++;
            of.running++;
            probe(target, sequence).onSuccess(outcome -> {
                running--;
                of.running--;
                of.runLater();
                if (sequence > newestResult) {
                    newestResult = sequence;
                    listener.accept(outcome);
                }
            });
        }
    }

    private final class Lane {
        final NavigableSet<Watch> queue =
                new TreeSet<>(Comparator.comparingLong((Watch one) -> one.dueMs).thenComparingLong(one -> one.number));
        int running;
        private int starts;
        private long windowEndMs = Long.MIN_VALUE;
        private long timer = -1;
        private long timerMs = Long.MAX_VALUE;

        /** Only urgent probes wake the loop more than once in a window. */
        void runLater() {
            if (queue.isEmpty() || running >= MAX_RUNNING) {
                return;
            }
            boolean waits = !equals(urgent) || starts >= MAX_STARTS_PER_WINDOW;
            long nextMs = Math.max(queue.first().dueMs, waits ? windowEndMs : Long.MIN_VALUE);
            if (nextMs < timerMs) {
                loop.cancel(timer);
                timerMs = nextMs;
                timer = loop.after(Math.max(1, nextMs - loop.monotonicMs()), this::run);
            }
        }

        private void run() {
            long nowMs = loop.monotonicMs();
            if (nowMs >= windowEndMs) {
                windowEndMs = nowMs + WINDOW_MS;
                starts = 0;
            }
            timerMs = Long.MIN_VALUE;
            while (starts < MAX_STARTS_PER_WINDOW
                    && running < MAX_RUNNING
                    && !queue.isEmpty()
                    && queue.first().dueMs <= nowMs) {
                starts++;
                Objects.requireNonNull(queue.pollFirst()).start(this);
            }
            timerMs = Long.MAX_VALUE;
            runLater();
        }
    }
}
