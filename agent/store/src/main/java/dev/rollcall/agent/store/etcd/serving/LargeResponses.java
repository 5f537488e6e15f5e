package dev.rollcall.agent.store.etcd.serving;

import dev.rollcall.agent.store.port.MemberRuntime;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Failures;
import dev.rollcall.agent.transport.call.PartsReceiver;
import dev.rollcall.agent.transport.call.ResponseParts;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.mvcc.ResponseEncoder;
import dev.rollcall.storage.mvcc.ResponseSizeCheck;
import dev.rollcall.storage.mvcc.StateReplacedException;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads responses from the store on the workers. A large one is produced in parts, as its client reads them, so its size
 * does not matter. It holds one part and delays the deletion of compacted revisions; both have limits here. Any event loop.
 */
public final class LargeResponses {
    private static final Logger log = LoggerFactory.getLogger(LargeResponses.class);

    /** Time after which a response that is not read ends. */
    public static final long STALL_MS = 60_000;

    private static final int PART_BYTES = 128 << 10;

    /** A response up to this size is built at once. */
    private static final int WHOLE_BYTES = 1 << 20;

    /** While others wait for its memory, a response ends after this part of the time: 2 s. */
    private static final int URGENT_DIVISOR = 30;

    /** A response may delay a compaction for this multiple of the time: 5 minutes, the interval of Kubernetes. */
    private static final int COMPACTED_FACTOR = 5;

    private static final long FIRST_RETRY_MS = 25;
    private static final long MAX_RETRY_MS = 400;

    private final MemberRuntime runtime;
    private final ReadWorkers workers;
    private final EtcdLimits limits;
    private final long maxHeldBytes;
    private final long stallMs;
    private final AtomicLong heldBytes = new AtomicLong();
    private final LongAdder refused = new LongAdder();

    /** Until then, a response may be waiting for memory. */
    private volatile long wantedUntilMs;

    /** The result of a worker. If it has neither, the read is repeated later. */
    private record Opened(byte @Nullable [] whole, @Nullable ResponseEncoder large) {}

    /** @param stallMs see {@link #STALL_MS} */
    public LargeResponses(MemberRuntime runtime, ReadWorkers workers, EtcdLimits limits, long stallMs) {
        this.runtime = runtime;
        this.workers = workers;
        this.limits = limits;
        this.maxHeldBytes = limits.readResponseBytes() / 2;
        this.stallMs = stallMs;
        this.wantedUntilMs = nowMs();
    }

    /** Memory of the responses that are being sent in parts. */
    public long heldBytes() {
        return heldBytes.get();
    }

    /** Number of responses to clients that were refused or ended because of a limit. */
    public long refused() {
        return refused.sum();
    }

    /** Counts and logs a response that exceeds a limit. This process adapts the size of its own reads to such errors. */
    public void report(CallContext context, String what, String reason) {
        if (!context.isInternal()) {
            refused.increment();
            log.warn("large responses: {} of {} failed: {}", what, context.remote(), reason);
        }
    }

    /** Returns the error of a failed call, and reports it if the response was too large. */
    public EtcdException errorOf(EtcdMethod method, CallContext context, Throwable failure) {
        EtcdException error = Failures.asEtcd(failure);
        if (ReadBudget.isTooLarge(error)) {
            report(context, "a call of " + method.method(), error.text());
        }
        return error;
    }

    /**
     * Reads a response, and offers it to the receiver of the call if it is large.
     *
     * @param open runs on a worker, again if the response has to wait for memory
     */
    public Future<byte[]> read(CallContext context, Function<ResponseSizeCheck, ResponseEncoder> open) {
        return read(context, open, nowMs() + limits.timeoutMs(context.timeoutMs()), FIRST_RETRY_MS);
    }

    private Future<byte[]> read(
            CallContext context, Function<ResponseSizeCheck, ResponseEncoder> open, long deadlineMs, long retryMs) {
        PartsReceiver receiver = context.receiver();
        Future<Opened> opening = workers.run(growth -> open(open.apply(growth), growth, receiver != null));
        return opening.compose(opened -> {
            if (opened.whole() != null) {
                return Future.succeededFuture(opened.whole());
            }
            if (opened.large() != null && receiver != null) {
                return Future.succeededFuture(receiver.offer(new Parts(opened.large(), context)));
            }
            if (receiver != null && receiver.isClosed()) {
                return Future.failedFuture(EtcdError.CANCELED.exception());
            }
            if (nowMs() + retryMs >= deadlineMs) {
                report(context, "a read", "too many large responses are being sent: give the member more memory");
                return Future.failedFuture(EtcdError.TOO_MANY_REQUESTS.exception());
            }
            return runtime.timer(retryMs)
                    .compose(later -> read(context, open, deadlineMs, Math.min(2 * retryMs, MAX_RETRY_MS)));
        });
    }

    /** Runs on a worker. */
    private Opened open(ResponseEncoder encoder, ResponseSizeCheck growth, boolean inParts) {
        boolean kept = false;
        try {
            if (encoder.size() > Integer.MAX_VALUE) {
                throw EtcdException.exhausted("grpc: trying to send message larger than max (" + encoder.size()
                        + " vs. " + Integer.MAX_VALUE + ")");
            }
            if (!inParts || encoder.size() <= Math.min(WHOLE_BYTES, maxHeldBytes / 4)) {
                growth.add(encoder.size());
                return new Opened(encoder.read(Integer.MAX_VALUE), null);
            }
            kept = reserve(cost(encoder));
            return new Opened(null, kept ? encoder : null);
        } catch (StateReplacedException e) {
            return new Opened(null, null);
        } finally {
            if (!kept) {
                encoder.close();
            }
        }
    }

    private static long cost(ResponseEncoder encoder) {
        return PART_BYTES + encoder.heldBytes();
    }

    /** A lone response is always accepted. */
    private boolean reserve(long bytes) {
        long before = heldBytes.getAndAdd(bytes);
        if (before == 0 || before + bytes <= maxHeldBytes) {
            return true;
        }
        heldBytes.addAndGet(-bytes);
        wantedUntilMs = nowMs() + 2 * MAX_RETRY_MS;
        return false;
    }

    private long nowMs() {
        return TimeUnit.NANOSECONDS.toMillis(runtime.nanoTime());
    }

    private final class Parts implements ResponseParts {
        private final ResponseEncoder encoder;
        private final CallContext context;
        private final long timer;
        private long readMs = nowMs();
        private long uncompactedMs = readMs;
        private boolean reading;
        private @Nullable EtcdException ended;

        Parts(ResponseEncoder encoder, CallContext context) {
            this.encoder = encoder;
            this.context = context;
            this.timer = runtime.setPeriodic(Math.max(1, stallMs / URGENT_DIVISOR / 4), id -> check());
        }

        @Override
        public int size() {
            return (int) encoder.size();
        }

        @Override
        public Future<byte[]> next() {
            if (ended != null) {
                return Future.failedFuture(ended);
            }
            reading = true;
            return workers.resume(() -> encoder.read(PART_BYTES)).transform((part, cause) -> {
                reading = false;
                readMs = nowMs();
                if (ended != null) {
                    release();
                    return Future.failedFuture(ended);
                }
                if (cause instanceof StateReplacedException) {
                    return Future.failedFuture(new EtcdException(
                            GrpcStatus.UNAVAILABLE, "rollcall: the member has replaced its store during the response"));
                }
                return cause == null ? Future.succeededFuture(part) : Future.failedFuture(Failures.asEtcd(cause));
            });
        }

        private void check() {
            long now = nowMs();
            long stalledMs = reading ? 0 : now - readMs;
            if (!encoder.isCompacted()) {
                uncompactedMs = now;
            }
            if (stalledMs >= (now < wantedUntilMs ? stallMs / URGENT_DIVISOR : stallMs)) {
                cut("the client has read nothing of a large response for " + stalledMs + " ms");
            } else if (now - uncompactedMs >= COMPACTED_FACTOR * stallMs) {
                cut("the client reads too slowly a revision that is compacted: read it in parts with a limit");
            }
        }

        private void cut(String reason) {
            report(context, "a response of " + size() + " bytes", reason);
            end(new EtcdException(GrpcStatus.DEADLINE_EXCEEDED, "rollcall: " + reason));
        }

        @Override
        public void close() {
            end(EtcdError.CANCELED.exception());
        }

        private void end(EtcdException error) {
            if (ended == null) {
                ended = error;
                runtime.cancelTimer(timer);
                if (!reading) {
                    release();
                }
            }
        }

        private void release() {
            encoder.close();
            heldBytes.addAndGet(-cost(encoder));
        }
    }
}
