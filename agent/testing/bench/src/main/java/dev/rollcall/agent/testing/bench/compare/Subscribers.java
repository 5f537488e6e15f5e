package dev.rollcall.agent.testing.bench.compare;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnknownFieldSet;
import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.testing.bench.load.ConnectionPool;
import dev.rollcall.agent.transport.channel.GrpcChannel;
import dev.rollcall.agent.transport.channel.GrpcClient;
import dev.rollcall.agent.transport.channel.ResponseListener;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.PoolOptions;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Clients that follow one service, each on its own connection. They recognise a change by its number, which the
 * instance has in its zone and its metadata.
 */
final class Subscribers implements AutoCloseable {
    private static final String ADS =
            "/envoy.service.discovery.v3.AggregatedDiscoveryService/StreamAggregatedResources";
    private static final String ASSIGNMENT = "type.googleapis.com/envoy.config.endpoint.v3.ClusterLoadAssignment";
    private static final int TIMEOUT_S = 60;

    /** How a client learns of changes. */
    enum Kind {
        /** {@code GET /v1/services/NAME} as an event stream. */
        EVENT_STREAMS("event streams"),
        /** An assignment by ADS. Clients acknowledge a change when the last one has it, so that they do not delay each other. */
        XDS_STREAMS("xDS streams"),
        /** {@code GET /v1/health/service/NAME} of Consul's API, repeated with the index of the last response. */
        BLOCKING_QUERIES("blocking queries");

        final String text;

        Kind(String text) {
            this.text = text;
        }
    }

    /** The change that all clients wait for. */
    private record Expected(int number, CountDownLatch missing) {}

    private final Vertx vertx = Vertx.vertx(new VertxOptions().setEventLoopPoolSize(1));
    private final GrpcClient grpc = new GrpcClient(1);
    private final List<XdsClient> xdsClients = new ArrayList<>();
    private final HttpClient http;
    private final String service;
    private final CountDownLatch connected;
    private final int count;
    private volatile Expected expected = new Expected(-1, new CountDownLatch(0));
    private volatile long lastNanos;
    private volatile @Nullable Throwable failure;
    private volatile boolean closed;

    /** Connects all clients; returns when each has received the service once. */
    Subscribers(StoreEndpoint agent, String service, Kind kind, int count) throws InterruptedException {
        this.http = vertx.createHttpClient(
                new HttpClientOptions().setDefaultHost(agent.host()).setDefaultPort(agent.port()),
                new PoolOptions().setHttp1MaxSize(count));
        this.service = service;
        this.count = count;
        this.connected = new CountDownLatch(count);
        for (int i = 0; i < count; i++) {
            Client client = new Client();
            if (kind == Kind.EVENT_STREAMS) {
                client.openStream();
            } else if (kind == Kind.XDS_STREAMS) {
                xdsClients.add(new XdsClient(ConnectionPool.connect(grpc, agent).join(), client));
            } else {
                client.query("0");
            }
        }
        await(connected, "some clients have not received the service");
    }

    /** Sets the change whose arrival {@link #awaitLast} waits for. */
    void expect(int number) {
        expected = new Expected(number, new CountDownLatch(count));
    }

    /** Waits until the last client has the expected change, and returns that time. */
    long awaitLast() throws InterruptedException {
        await(expected.missing(), "some clients have not received change " + expected.number());
        xdsClients.forEach(XdsClient::request);
        return lastNanos;
    }

    private void await(CountDownLatch latch, String what) throws InterruptedException {
        boolean complete = latch.await(TIMEOUT_S, TimeUnit.SECONDS);
        Throwable cause = failure;
        if (!complete || cause != null) {
            throw new CommandException(
                    what + (cause == null ? " after " + TIMEOUT_S + " s" : ": " + cause.getMessage()));
        }
    }

    private void failed(Throwable cause) {
        if (!closed) {
            failure = cause;
            connected.countDown();
            expected.missing().countDown();
        }
    }

    @Override
    public void close() {
        closed = true;
        vertx.close().await();
        grpc.close();
    }

    /** The stream of a client. The numbers are those of the fields of DiscoveryRequest and DiscoveryResponse. */
    private final class XdsClient implements ResponseListener {
        private final GrpcChannel channel;
        private final Client client;
        private GrpcChannel.@Nullable Stream stream;
        private byte[] response = {};

        XdsClient(GrpcChannel channel, Client client) {
            this.channel = channel;
            this.client = client;
            request();
        }

        void request() {
            channel.eventLoop().execute(() -> {
                try {
                    UnknownFieldSet last = UnknownFieldSet.parseFrom(response);
                    stream = stream == null ? channel.open(ADS, this) : stream;
                    stream.send(UnknownFieldSet.newBuilder()
                            .addField(1, last.getField(1))
                            .addField(3, text(service))
                            .addField(4, text(ASSIGNMENT))
                            .addField(5, last.getField(5))
                            .build()
                            .toByteArray());
                } catch (InvalidProtocolBufferException e) {
                    failed(e);
                }
            });
        }

        private static UnknownFieldSet.Field text(String text) {
            ByteString bytes = ByteString.copyFromUtf8(text);
            return UnknownFieldSet.Field.newBuilder().addLengthDelimited(bytes).build();
        }

        @Override
        public void onMessage(ByteBuf message) {
            response = ByteBufUtil.getBytes(message);
            client.received(Buffer.buffer(response));
        }

        @Override
        public void onClose(@Nullable String error) {
            failed(new CommandException("the agent has ended an xDS stream: " + error));
        }
    }

    /** One client. Its requests and their responses follow one another on the event loop. */
    private final class Client {
        private int received = -1;

        void openStream() {
            get("/v1/services/" + service, "text/event-stream")
                    .onSuccess(response -> response.handler(this::received)
                            .exceptionHandler(Subscribers.this::failed)
                            .endHandler(end -> failed(new CommandException("the agent has ended an event stream"))))
                    .onFailure(Subscribers.this::failed);
        }

        void query(String index) {
            get("/v1/health/service/" + service + "?passing=true&wait=5m&index=" + index, "*/*")
                    .compose(response -> response.body().onSuccess(body -> {
                        received(body);
                        if (!closed) {
                            query(response.getHeader("X-Consul-Index"));
                        }
                    }))
                    .onFailure(Subscribers.this::failed);
        }

        private Future<HttpClientResponse> get(String uri, String accept) {
            return http.request(HttpMethod.GET, uri)
                    .compose(request -> request.putHeader("Accept", accept).send())
                    .compose(response -> response.statusCode() == 200
                            ? Future.succeededFuture(response)
                            : Future.failedFuture("status " + response.statusCode()));
        }

        private void received(Buffer content) {
            String text = content.toString(StandardCharsets.ISO_8859_1);
            int start = text.indexOf(InstanceRecords.CHANGE);
            if (start < 0) {
                return;
            }
            start += InstanceRecords.CHANGE.length();
            int number = Integer.parseInt(text, start, text.indexOf('x', start), 10);
            Expected now = expected;
            if (received < 0) {
                connected.countDown();
            }
            if (number == now.number() && received != number) {
                lastNanos = System.nanoTime();
                now.missing().countDown();
            }
            received = number;
        }
    }
}
