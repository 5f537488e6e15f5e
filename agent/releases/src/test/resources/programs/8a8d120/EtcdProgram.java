import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.Bytes;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamSink;
import dev.rollcall.agent.client.ClientOptions;
import dev.rollcall.agent.client.Endpoint;
import dev.rollcall.agent.client.EtcdClient;
import dev.rollcall.agent.client.EtcdKeyValue;
import dev.rollcall.storage.error.EtcdException;
import dev.rollcall.storage.proto.PutRequest;
import dev.rollcall.storage.proto.PutResponse;
import dev.rollcall.storage.proto.RangeRequest;
import dev.rollcall.storage.proto.RangeResponse;
import dev.rollcall.storage.proto.WatchCreateRequest;
import dev.rollcall.storage.proto.WatchRequest;
import dev.rollcall.storage.proto.WatchResponse;
import io.vertx.core.Context;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/** Uses the etcd client of release 8a8d120. */
public class EtcdProgram {
    private static final ByteString KEY = ByteString.copyFromUtf8("8a8d120/color");
    private static final Vertx VERTX = Vertx.vertx();
    private static final Context LOOP = VERTX.getOrCreateContext();

    public static void main(String[] args) {
        try {
            run(new EtcdClient(VERTX, Endpoint.parse(args[0]), ClientOptions.DEFAULT));
        } catch (Throwable e) {
            e.printStackTrace();
            System.exit(1);
        }
        System.exit(0);
    }

    private static void run(EtcdClient client) throws Exception {
        call(client, EtcdMethod.PUT, put("blue", 0));
        RangeResponse range = RangeResponse.parseFrom(call(client, EtcdMethod.RANGE, RangeRequest.newBuilder().setKey(KEY).build()));
        System.out.println("> read " + range.getKvs(0).getValue().toStringUtf8());
        EtcdKeyValue store = new EtcdKeyValue(VERTX, client, new Random());
        if (store.list("8a8d120/").await().pairs().size() != 1) {
            throw new AssertionError("EtcdKeyValue does not list the key");
        }

        long revision = PutResponse.parseFrom(call(client, EtcdMethod.PUT, put("green", 0))).getHeader().getRevision();
        BlockingQueue<Buffer> responses = new LinkedBlockingQueue<>();
        WatchRequest watch = WatchRequest.newBuilder()
                .setCreateRequest(WatchCreateRequest.newBuilder().setKey(KEY).setStartRevision(revision))
                .build();
        StreamSink sink = new StreamSink() {
            public void send(Buffer message) {
                responses.add(message);
            }

            public boolean writable() {
                return true;
            }

            public void onWritable(Runnable handler) {}

            public void end(EtcdException error) {}
        };
        LOOP.runOnContext(v -> client.open(EtcdMethod.WATCH, CallContext.INTERNAL, sink).message(Bytes.buffer(watch.toByteArray())));
        WatchResponse response;
        do {
            response = WatchResponse.parseFrom(Bytes.of(responses.take()));
        } while (response.getEventsCount() == 0);
        System.out.println("> watched " + response.getEvents(0).getKv().getValue().toStringUtf8());

        try {
            call(client, EtcdMethod.PUT, put("red", 1));
        } catch (EtcdException e) {
            System.out.println("> refused " + e.code() + " " + e.getMessage());
        }
        store.close().await();
        client.close().await();
    }

    private static PutRequest put(String value, long lease) {
        return PutRequest.newBuilder().setKey(KEY).setValue(ByteString.copyFromUtf8(value)).setLease(lease).build();
    }

    private static byte[] call(Backend backend, EtcdMethod method, Message request) {
        Promise<Buffer> response = Promise.promise();
        LOOP.runOnContext(v -> backend.unary(method, Bytes.buffer(request.toByteArray()), CallContext.INTERNAL).onComplete(response));
        return Bytes.of(response.future().await());
    }
}
