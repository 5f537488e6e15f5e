package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.sim.Simulation.SECOND;

import com.google.protobuf.Message;
import dev.rollcall.agent.store.port.Proposer;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.PartsReceiver;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.auth.AuthState;
import io.vertx.core.AsyncResult;
import io.vertx.core.Future;
import io.vertx.core.Handler;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.Consumer;

/** Passes the unary calls of all clients to {@code Backend}, and checks that each ends in time. */
final class Calls {
    /** The tag of field 1000 with 32 bits, which no request has. */
    private static final byte[] MARK = {(byte) 0xc5, 0x3e};

    /** A member notices a deadline with its next timer, or when a round of ReadIndex has failed. */
    private static final long LATE = 2 * SECOND;

    private final Simulation world;
    private final List<Call> all = new ArrayList<>();
    private final ArrayDeque<Call> entering = new ArrayDeque<>();

    Calls(Simulation world) {
        this.world = world;
    }

    /** @param next runs once, when the call has ended or the client has lost patience. A later response is still checked */
    void start(String client, SimHost host, EtcdMethod method, Message request, Consumer<Call> next) {
        Call call = new Call(all.size(), client, host.member, method, request, world);
        all.add(call);
        Promise<Call> continued = Promise.promise();
        continued.future().onSuccess(done -> world.timeline.after(world.random.nextInt(200), () -> next.accept(call)));
        long timeoutMs = world.oneIn(2) ? SimMember.TIMEOUT_MS : 1_000;
        world.timeline.after(host.isUp() ? world.random.nextLong(SECOND / 20, SECOND) : 1_000, () -> {
            if (continued.tryComplete(call)) {
                // A physical compaction waits for its entry, and then for the deletion.
                awaitEnd(call, method == EtcdMethod.COMPACT ? 2 * timeoutMs : timeoutMs);
            }
        });
        CallContext context = new CallContext(
                        new Caller(Caller.Kind.CLIENT, client, null, world.secure ? AuthState.ROOT : null),
                        world.oneIn(4),
                        timeoutMs)
                .withReceiver(new PartsReceiver());
        call.member.runtime.anyLoop().execute(() -> {
            entering.push(call);
            Future<byte[]> response = call.member.backend.unary(method, request.toByteArray(), context);
            entering.pop();
            response.onComplete(result -> {
                call.response = result.result();
                call.error = (EtcdException) result.cause();
                world.journal.minor(client, Arrays.hashCode(call.response), () -> call + " returns " + call.outcome());
                world.linearizability.check(call);
                continued.tryComplete(call);
            });
        });
    }

    /**
     * Sends a call of a cluster with an authority to any member. Its response is not journalled, because it can have random keys.
     *
     * @param next gets the result, or a failure if the caller has lost patience
     */
    void send(Caller caller, EtcdMethod method, Message request, Handler<AsyncResult<byte[]>> next) {
        SimMember member = world.anyOf(world.hosts).member;
        Promise<byte[]> ended = Promise.promise();
        ended.future().onComplete(result -> {
            String outcome =
                    result.succeeded() ? "OK" : String.valueOf(result.cause().getMessage());
            world.journal.minor(
                    caller, outcome.hashCode(), () -> method.method() + " at " + member.host + " returns " + outcome);
            world.timeline.after(world.random.nextInt(200), () -> next.handle(result));
        });
        world.timeline.after(world.random.nextLong(SECOND / 2, 2 * SECOND), () -> ended.tryFail("nothing"));
        member.runtime
                .anyLoop()
                .execute(() -> member.backend
                        .unary(method, request.toByteArray(), new CallContext(caller, false, SimMember.TIMEOUT_MS))
                        .onComplete(ended::tryComplete, ended::tryFail));
    }

    private void awaitEnd(Call call, long timeoutMs) {
        if (!call.hasEnded() && !call.member.runtime.isKilled()) {
            long undisturbed = world.timeline.now() - Math.max(call.began, call.member.runtime.disturbedUntil());
            world.journal.check(
                    undisturbed * (1 - SimRuntime.MAX_DRIFT) < timeoutMs * 1_000 + LATE,
                    () -> "(30) " + call + " has not ended, although its timeout is " + timeoutMs + " ms");
            world.timeline.after(SECOND / 2, () -> awaitEnd(call, timeoutMs));
        }
    }

    /** Appends the number of its call to each write, so that equal requests can be distinguished in the log. */
    Proposer marking(Proposer member) {
        return (kind, body, principal, timeoutMs) -> {
            Call call = entering.element();
            byte[] marked = !call.isWrite()
                    ? body
                    : ByteBuffer.allocate(body.length + MARK.length + Integer.BYTES)
                            .put(body)
                            .put(MARK)
                            .putInt(call.id)
                            .array();
            long term = call.member.consensus.status().softState().term();
            return member.propose(kind, marked, principal, timeoutMs).onSuccess(result -> {
                world.journal.countIf(result.term() > term, Seen.WRITES_AFTER_A_NEW_TERM);
                world.journal.countIf(result.deferred() != null, Seen.DEFERRED_RESPONSES);
            });
        };
    }

    Call of(Command write) {
        return all.get(write.body()
                .substring(write.body().size() - Integer.BYTES)
                .asReadOnlyByteBuffer()
                .getInt());
    }

    void checkAllEnded() {
        for (Call call : all) {
            world.journal.check(
                    call.hasEnded() || call.member.runtime.isKilled(), () -> "(30) " + call + " has never ended");
            world.journal.countIf(
                    call.isWrite() && call.timedOut(),
                    call.index == 0 ? Seen.UNKNOWN_WRITES_LOST : Seen.UNKNOWN_WRITES_APPLIED);
        }
    }
}
