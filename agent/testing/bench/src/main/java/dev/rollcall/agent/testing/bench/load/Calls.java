package dev.rollcall.agent.testing.bench.load;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.storage.api.LeaseGrantRequest;
import dev.rollcall.storage.api.LeaseGrantResponse;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.PutResponse;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/** Unary calls with typed messages, for the steps before and after a load. */
public final class Calls {
    private static final int TIMEOUT_S = 30;
    private static final int MAX_IN_FLIGHT = 256;

    private Calls() {}

    /** Starts a call. The future fails with {@link CommandException} if the server returns an error. */
    public static <T extends Message> CompletableFuture<T> start(
            GrpcChannel channel, EtcdMethod method, Message request, Parser<T> parser) {
        CompletableFuture<T> response = new CompletableFuture<>();
        byte[] bytes = request.toByteArray();
        ResponseListener listener = new ResponseListener() {
            @Override
            public void onMessage(ByteBuf message) {
                try {
                    response.complete(parser.parseFrom(message.nioBuffer()));
                } catch (InvalidProtocolBufferException e) {
                    response.completeExceptionally(e);
                }
            }

            @Override
            public void onClose(@Nullable String error) {
                response.completeExceptionally(new CommandException(String.valueOf(error)));
            }
        };
        channel.eventLoop().execute(() -> channel.unary(method.path(), bytes, listener));
        return response;
    }

    public static CompletableFuture<PutResponse> put(GrpcChannel channel, PutRequest request) {
        return start(channel, EtcdMethod.PUT, request, PutResponse.parser());
    }

    /** Requests a lease, and completes with its ID. */
    public static CompletableFuture<Long> grant(GrpcChannel channel, long ttlSeconds) {
        var request = LeaseGrantRequest.newBuilder().setTTL(ttlSeconds).build();
        return start(channel, EtcdMethod.LEASE_GRANT, request, LeaseGrantResponse.parser())
                .thenApply(LeaseGrantResponse::getID);
    }

    /** Makes many calls, up to 256 at a time, and returns their responses in order. */
    public static <T> List<T> all(int count, IntFunction<CompletableFuture<T>> call) throws InterruptedException {
        List<CompletableFuture<T>> started = new ArrayList<>(count);
        List<T> responses = new ArrayList<>(count);
        while (responses.size() < count) {
            while (started.size() < Math.min(count, responses.size() + MAX_IN_FLIGHT)) {
                started.add(call.apply(started.size()));
            }
            responses.add(await(started.get(responses.size())));
        }
        return responses;
    }

    /** Waits for a response for up to 30 s. */
    public static <T> T await(CompletableFuture<T> response) throws InterruptedException {
        try {
            return response.get(TIMEOUT_S, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            throw e.getCause() instanceof CommandException failure ? failure : new CommandException(e.toString());
        } catch (TimeoutException e) {
            throw new CommandException("no response within " + TIMEOUT_S + " s");
        }
    }
}
