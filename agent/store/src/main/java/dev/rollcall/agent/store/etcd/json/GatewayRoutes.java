package dev.rollcall.agent.store.etcd.json;

import dev.rollcall.agent.store.etcd.grpc.EtcdGrpcService;
import dev.rollcall.agent.store.etcd.grpc.GrpcMetrics;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.PartsReceiver;
import dev.rollcall.agent.transport.call.ResponseParts;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.http.ClientDisconnect;
import dev.rollcall.agent.transport.http.CrossOriginFilter;
import dev.rollcall.agent.transport.http.ListResponses;
import dev.rollcall.agent.transport.http.Parameters;
import dev.rollcall.agent.transport.http.PartStream;
import dev.rollcall.agent.transport.http.body.BodyMemory;
import dev.rollcall.agent.transport.http.body.BodyReader;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.ReachedUrl;
import dev.rollcall.agent.transport.server.ClientConnections;
import dev.rollcall.agent.transport.server.ClientMemory;
import dev.rollcall.agent.transport.server.GrpcTimeout;
import dev.rollcall.registry.platform.heap.HeapShares;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpHeaders;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.core.http.ServerWebSocket;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Routes of etcd's JSON gateway, {@code /v3/}. Unary calls are requests with one JSON object. Streams respond with one
 * JSON object per line, or per message of a WebSocket. One object can serve the routers of several event loops; its
 * limits apply to all of them together.
 */
public final class GatewayRoutes {
    private static final CrossOriginFilter ORIGINS = new CrossOriginFilter(GatewayErrors::sendHttp);
    private static final List<String> PATHS = List.of("/v3/*", "/v3beta/*");
    /** Larger bodies are decoded on a worker thread. */
    private static final int EVENT_LOOP_BYTES = 256 << 10;

    /** Status of a closed WebSocket. Source: RFC 6455, 7.4.1. */
    private static final short MESSAGE_TOO_BIG = 1009;

    private final Backend backend;
    private final Map<String, GatewayMethod> methods;
    private final int maxMessageBytes;
    private final BodyReader bodies;
    private final ListResponses responses;
    private final ClientConnections clients;

    /**
     * @param backend the store
     * @param maxRequestBytes value of {@code --max-request-bytes}
     * @param meters count the calls together with those of gRPC clients
     * @param clients count the unsent responses of streams together with those of gRPC clients
     */
    public GatewayRoutes(Backend backend, int maxRequestBytes, GrpcMetrics meters, ClientConnections clients) {
        this.clients = clients;
        this.backend = backend;
        this.methods = GatewayMethod.byPath(meters);
        this.maxMessageBytes = maxRequestBytes + EtcdGrpcService.OVERHEAD_BYTES;
        int maxBodyBytes = (int) Math.min(Integer.MAX_VALUE, 2L * maxMessageBytes);
        HeapShares heap = HeapShares.ofThisProcess();
        this.bodies = new BodyReader(new BodyMemory(heap.gatewayRequestBytes()), maxBodyBytes);
        this.responses = new ListResponses(heap.gatewayResponseBytes());
    }

    /** Returns the memory of request bodies and of unsent responses, without those of streams. */
    public long heldBytes() {
        return bodies.memory().heldBytes() + responses.open();
    }

    /** Mounts all routes. */
    public void mountOn(Router router) {
        for (String path : PATHS) {
            router.route(path)
                    .failureHandler(context -> GatewayErrors.send(context, bodies.maxBytes()))
                    .handler(ORIGINS)
                    .handler(this::handle);
        }
    }

    /**
     * Mounts the response of an agent that is starting. It has the code by which clients use another one.
     *
     * @param progress supplies the progress as text for operators
     */
    public static void mountStarting(Router router, Supplier<String> progress) {
        for (String path : PATHS) {
            router.route(path)
                    .handler(context -> GatewayErrors.send(
                            context, GrpcStatus.UNAVAILABLE, "this agent is starting: " + progress.get()));
        }
    }

    private void handle(RoutingContext context) {
        GatewayMethod method = methods.get(context.normalizedPath().replaceFirst("^/v3beta/", "/v3/"));
        boolean webSocket = "websocket".equalsIgnoreCase(context.request().getHeader(HttpHeaders.UPGRADE));
        if (method == null) {
            GatewayErrors.send(context, GrpcStatus.NOT_FOUND, "Not Found");
        } else if (webSocket && method.rpc().isServerStreaming()) {
            openWebSocket(context, method, context(context.request()));
        } else if (!context.request().method().equals(HttpMethod.POST)) {
            GatewayErrors.send(context, GrpcStatus.UNIMPLEMENTED, "Method Not Allowed");
        } else if (method.rpc().isServerStreaming()) {
            checkParameters(context, method);
            openStream(context, method, context(context.request()));
        } else {
            checkParameters(context, method);
            call(context, method, context(context.request()));
        }
    }

    /** All fields are in the body. etcd ignores the query, also one that is meant to limit a change. */
    private static void checkParameters(RoutingContext context, GatewayMethod method) {
        EtcdMethod.Kind kind = method.method().kind();
        if (kind == EtcdMethod.Kind.WRITE || kind == EtcdMethod.Kind.WAIT) {
            Parameters.NONE.checkChange(context);
        } else if (context.request().query() != null) {
            List<String> fields = method.rpc().getInputType().getFields().stream()
                    .flatMap(field -> Stream.of(field.getName(), field.getJsonName()))
                    .map(name -> name.toLowerCase(Locale.ROOT))
                    .toList();
            Parameters.NONE.refusing(fields).checkRead(context);
        }
    }

    private void call(RoutingContext context, GatewayMethod method, CallContext metadata) {
        PartsReceiver receiver = new PartsReceiver();
        Promise<Void> ended = Promise.promise();
        CallContext whole = method.method().isMaintenance()
                ? metadata.withCancellation(task -> onEnd(context, ended, task))
                : metadata;
        CallContext call = PartsReceiver.suits(method.method()) ? whole.withReceiver(receiver) : whole;
        Function<byte[], Future<byte[]>> execute =
                body -> decode(context, method, body).compose(request -> call(context, method, request, call));
        bodies.read(context, execute)
                .compose(response -> respond(context, method, response, receiver.parts()))
                .onComplete(done -> {
                    receiver.close();
                    ended.tryComplete();
                })
                .onFailure(context::fail);
    }

    /** Runs a task when the call has its response, or its client has disconnected. */
    private static void onEnd(RoutingContext context, Promise<Void> ended, Runnable task) {
        ended.future().onComplete(done -> task.run());
        ClientDisconnect.handle(context.response(), ended::tryComplete);
    }

    /** Decodes the first value of a body. An empty body is an empty message, and the rest is ignored, as in etcd. */
    private Future<byte[]> decode(RoutingContext context, GatewayMethod method, byte[] body) {
        if (body.length > EVENT_LOOP_BYTES) {
            return context.vertx().executeBlocking(() -> decode(method, body), false);
        }
        return Future.succeededFuture(decode(method, body));
    }

    private byte[] decode(GatewayMethod method, byte[] body) {
        byte[] message = Objects.requireNonNullElse(
                new JsonDecoder(body).next(method.rpc().getInputType()), new byte[0]);
        if (message.length > maxMessageBytes) {
            String sizes = "(" + message.length + " vs. " + maxMessageBytes + ")";
            throw new EtcdException(GrpcStatus.RESOURCE_EXHAUSTED, "grpc: received message larger than max " + sizes);
        }
        return message;
    }

    private Future<byte[]> call(RoutingContext context, GatewayMethod method, byte[] request, CallContext metadata) {
        long startedNanos = System.nanoTime();
        method.meter().started(null);
        method.meter().received(request.length);
        Future<byte[]> response = method.method().kind() == EtcdMethod.Kind.WAIT
                ? awaitResponse(context, method.method(), request, metadata)
                : unary(backendOf(context.request(), method.method()), method.method(), request, metadata);
        return response.onComplete((message, cause) -> {
            int code = GrpcStatus.OK.code();
            if (cause == null) {
                PartsReceiver receiver = metadata.receiver();
                ResponseParts parts = receiver == null ? null : receiver.parts();
                method.meter().sent(parts == null ? message.length : parts.size());
            } else {
                code = cause instanceof EtcdException error ? error.code() : GrpcStatus.INTERNAL;
            }
            method.meter().handled(code, System.nanoTime() - startedNanos);
        });
    }

    private static Future<byte[]> unary(Backend target, EtcdMethod method, byte[] request, CallContext metadata) {
        Future<byte[]> response = target.unary(method, request, metadata);
        if (metadata.timeoutMs() == 0) {
            return response;
        }
        long startedNanos = System.nanoTime();
        long timeoutNanos = TimeUnit.MILLISECONDS.toNanos(metadata.timeoutMs());
        return response.timeout(metadata.timeoutMs(), TimeUnit.MILLISECONDS)
                .recover(cause -> Future.failedFuture(
                        System.nanoTime() - startedNanos >= timeoutNanos ? GatewayErrors.deadlineExceeded() : cause));
    }

    /** Executes a call that can take any time. It is cancelled at the client's deadline, and when the client disconnects. */
    private Future<byte[]> awaitResponse(
            RoutingContext context, EtcdMethod method, byte[] request, CallContext metadata) {
        Promise<byte[]> response = Promise.promise();
        StreamCall call = backend.open(method, metadata, new StreamSink() {
            @Override
            public void send(byte[] message) {
                response.tryComplete(message);
            }

            @Override
            public void end(@Nullable EtcdException error) {
                response.tryFail(error == null ? EtcdError.CANCELED.exception() : error);
            }
        });
        response.future().onFailure(cause -> call.cancel());
        if (metadata.timeoutMs() > 0) {
            long timer = context.vertx()
                    .setTimer(metadata.timeoutMs(), expired -> response.tryFail(GatewayErrors.deadlineExceeded()));
            response.future().onComplete(done -> context.vertx().cancelTimer(timer));
        }
        ClientDisconnect.handle(context.response(), () -> response.tryFail(EtcdError.CANCELED.exception()));
        try {
            call.message(request);
            call.halfClose();
        } catch (RuntimeException e) {
            response.tryFail(e);
        }
        return response.future();
    }

    private Future<Void> respond(
            RoutingContext context, GatewayMethod method, byte[] response, @Nullable ResponseParts parts) {
        context.response().putHeader(HttpHeaders.CONTENT_TYPE, "application/json");
        if (parts != null) {
            JsonEncoder json = new JsonEncoder(method.rpc().getOutputType(), parts.size());
            return PartStream.send(context, () -> false, stream -> {
                Future<?> input = json.needsInput() ? parts.next().onSuccess(json::add) : Future.succeededFuture();
                return input.compose(added -> stream.write(json.next(), !json.hasNext()));
            });
        }
        JsonEncoder json = new JsonEncoder(method.rpc().getOutputType(), response);
        if (responses.send(context, json, response.length)) {
            return Future.succeededFuture();
        }
        // A write has been applied, so it must not be reported as refused.
        boolean read = method.method().kind() == EtcdMethod.Kind.READ;
        return Future.failedFuture((read ? EtcdError.TOO_MANY_REQUESTS : EtcdError.TIMEOUT).exception());
    }

    /** Opens a stream when the request is complete, because etcd does not respond earlier either. */
    private void openStream(RoutingContext context, GatewayMethod method, CallContext metadata) {
        ClientMemory unsent = clients.memory(context.request().connection());
        if (unsent == null) {
            return; // closed meanwhile
        }
        bodies.read(context, Future::succeededFuture)
                .compose(body -> {
                    boolean many = method.rpc().isClientStreaming();
                    byte[] first = many ? new byte[0] : decode(method, body);
                    HttpOutput output = new HttpOutput(context.response().setChunked(true));
                    GatewayStream stream = new GatewayStream(context.vertx(), method, unsent, output);
                    stream.open(backend, metadata);
                    ClientDisconnect.handle(context.response(), stream::cancel);
                    if (many) {
                        return stream.receive(body).onSuccess(all -> stream.halfClose());
                    }
                    stream.message(first);
                    return Future.succeededFuture();
                })
                .onFailure(context::fail);
    }

    private void openWebSocket(RoutingContext context, GatewayMethod method, CallContext metadata) {
        HttpServerRequest request = context.request();
        if (!request.method().equals(HttpMethod.GET)
                || request.getHeader("Sec-WebSocket-Key") == null
                || !"13".equals(request.getHeader("Sec-WebSocket-Version"))) {
            String advice = "use GET, Sec-WebSocket-Key and Sec-WebSocket-Version: 13";
            GatewayErrors.sendHttp(context, 400, "invalid WebSocket handshake: " + advice);
            return;
        }
        ClientMemory unsent = clients.memory(request.connection());
        if (unsent == null) {
            return; // closed meanwhile
        }
        request.toWebSocket()
                .onSuccess(socket -> {
                    GatewayStream stream = new GatewayStream(context.vertx(), method, unsent, new SocketOutput(socket));
                    stream.open(backend, metadata);
                    socket.textMessageHandler(
                            text -> receive(socket, stream, Buffer.buffer(text).getBytes()));
                    socket.binaryMessageHandler(text -> receive(socket, stream, text.getBytes()));
                    socket.closeHandler(closed -> stream.cancel());
                    // Without this, a message in several frames that exceeds the limit would be ignored.
                    socket.exceptionHandler(error -> socket.close(MESSAGE_TOO_BIG));
                })
                // Vert.x has responded already.
                .onFailure(refused -> request.connection().close());
    }

    private static void receive(ServerWebSocket socket, GatewayStream stream, byte[] text) {
        Future<Void> received = stream.receive(text);
        if (!received.isComplete()) {
            socket.pause();
            received.onSuccess(all -> socket.resume());
        }
    }

    private record HttpOutput(HttpServerResponse response) implements GatewayStream.Output {

        @Override
        public Future<Void> send(Buffer line) {
            if (!response.headWritten()) {
                response.putHeader(HttpHeaders.CONTENT_TYPE, "application/json");
            }
            return response.write(line);
        }

        @Override
        public void fail(int code, Buffer line) {
            if (!response.headWritten()) {
                response.setStatusCode(GatewayErrors.httpStatus(code));
            }
            GatewayStream.Output.super.fail(code, line);
        }

        @Override
        public void end() {
            var unused = response.end();
        }
    }

    private record SocketOutput(ServerWebSocket socket) implements GatewayStream.Output {
        @Override
        public Future<Void> send(Buffer line) {
            return socket.writeTextMessage(line.getString(0, line.length() - 1)); // without the line feed
        }

        @Override
        public void end() {
            var unused = socket.end();
        }
    }

    private Backend backendOf(HttpServerRequest request, EtcdMethod method) {
        return method == EtcdMethod.MEMBER_LIST && HostAddress.isLocal(request.connection())
                ? backend.reachedAt(ReachedUrl.of(
                        request.isSSL(), request.localAddress(), Objects.toString(request.authority(), "")))
                : backend;
    }

    /** @throws EtcdException if the timeout is malformed */
    private static CallContext context(HttpServerRequest request) {
        String timeout = request.getHeader("Grpc-Timeout");
        long timeoutMs = GrpcTimeout.parseMs(timeout);
        if (timeoutMs < 0) {
            throw new EtcdException(GrpcStatus.INVALID_ARGUMENT, "invalid grpc-timeout: " + timeout);
        }
        String leader = request.getHeader("Grpc-Metadata-" + CallContext.REQUIRE_LEADER_KEY);
        return new CallContext(Caller.ofHttp(request), "true".equals(leader), timeoutMs);
    }
}
