package dev.rollcall.agent.testing.releases;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EndpointClient;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.fixture.Await;
import dev.rollcall.storage.api.AlarmRequest;
import dev.rollcall.storage.api.AlarmType;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.SnapshotResponse;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/** A blocking client of the etcd API of one agent, of any release. */
final class StoreClient implements AutoCloseable {
    private static final ByteString ALL = ByteString.copyFrom(new byte[1]);

    private final Vertx vertx = Vertx.vertx();
    private final EndpointClient client;
    private CallContext context = CallContext.INTERNAL;

    StoreClient(int port) {
        client = new EndpointClient(vertx, new StoreEndpoint("127.0.0.1", port), ClientOptions.DEFAULT);
        // On a loaded machine the first connection can time out.
        Await.until("the client is connected", () -> {
            client.probe().await();
            return true;
        });
    }

    byte[] call(EtcdMethod method, Message.Builder request) {
        return Await.value(client.unary(method, request.build().toByteArray(), context));
    }

    <T> T call(EtcdMethod method, Message.Builder request, Parser<T> response) {
        try {
            return response.parseFrom(call(method, request));
        } catch (InvalidProtocolBufferException e) {
            throw new UncheckedIOException(e);
        }
    }

    void logIn(String user, String password) {
        var request = AuthenticateRequest.newBuilder().setName(user).setPassword(password);
        String token = call(EtcdMethod.AUTHENTICATE, request, AuthenticateResponse.parser())
                .getToken();
        context = new CallContext(new Caller(Caller.Kind.CLIENT, "test", token, null), false, 0);
    }

    void put(String key, String value, long lease) {
        call(
                EtcdMethod.PUT,
                PutRequest.newBuilder()
                        .setKey(ByteString.copyFromUtf8(key))
                        .setValue(ByteString.copyFromUtf8(value))
                        .setLease(lease));
    }

    /** All keys at a revision, 0 for the newest. */
    RangeResponse all(long revision) {
        var request = RangeRequest.newBuilder().setKey(ALL).setRangeEnd(ALL).setRevision(revision);
        return call(EtcdMethod.RANGE, request, RangeResponse.parser());
    }

    long revision() {
        return all(0).getHeader().getRevision();
    }

    /** The content of the file that {@code snapshot save} writes. */
    byte[] snapshot() throws IOException {
        Queue<byte[]> messages = new ConcurrentLinkedQueue<>();
        Promise<Void> ended = Promise.promise();
        vertx.runOnContext(start -> {
            StreamCall call = client.open(EtcdMethod.SNAPSHOT, context, new StreamSink() {
                @Override
                public void send(byte[] message) {
                    messages.add(message);
                }

                @Override
                public void end(@Nullable EtcdException error) {
                    ended.handle(error == null ? Future.succeededFuture() : Future.failedFuture(error));
                }
            });
            call.message(new byte[0]);
            call.halfClose();
        });
        Await.value(ended.future());
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        for (byte[] message : messages) {
            SnapshotResponse.parseFrom(message).getBlob().writeTo(file);
        }
        return file.toByteArray();
    }

    /** Raises or clears the alarm NOSPACE of the member that responds. */
    void alarm(AlarmRequest.AlarmAction action) {
        long member = all(0).getHeader().getMemberId();
        call(
                EtcdMethod.ALARM,
                AlarmRequest.newBuilder()
                        .setAction(action)
                        .setAlarm(AlarmType.NOSPACE)
                        .setMemberID(member));
    }

    @Override
    public void close() {
        Await.value(vertx.close());
    }
}
