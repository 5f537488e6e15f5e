package dev.rollcall.agent.transport.server;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.storage.api.GrpcStatus;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.grpc.stub.StreamObserver;
import io.netty.handler.codec.http2.Http2Headers;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * gRPC's interoperability cases with grpc-java as the client. Source: grpc, {@code doc/interop-test-descriptions.md}; those are left out
 * that need features which this server does not have: custom response metadata, and compressed responses.
 */
class InteropTest {
    private static final String SERVICE = "grpc.testing.TestService";
    private static final int LARGE_REQUEST_BYTES = 271_828;
    private static final int LARGE_RESPONSE_BYTES = 314_159;
    private static final List<Integer> RESPONSE_SIZES = List.of(31_415, 9, 2_653, 58_979);

    private static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    };

    private final TestServer server = new TestServer();
    private final BlockingQueue<GrpcStatus> ended = new LinkedBlockingQueue<>();
    private ManagedChannel channel;

    @BeforeEach
    void connect() {
        ReadinessGate gate = new ReadinessGate();
        gate.open(new GrpcService(services(), TestService.MAX_MESSAGE_BYTES, TestService.OVERLOADED));
        channel = ManagedChannelBuilder.forAddress("127.0.0.1", server.listen(gate, ConnectionLimits.DEFAULT))
                .usePlaintext()
                .build();
    }

    @AfterEach
    void close() throws InterruptedException {
        channel.shutdownNow().awaitTermination(TestServer.TIMEOUT_S, TimeUnit.SECONDS);
        server.close();
    }

    private ServiceRegistry services() {
        return new ServiceRegistry()
                .add(SERVICE, "EmptyCall", (call, headers) -> unary(call, new byte[0]))
                .add(SERVICE, "UnaryCall", (call, headers) -> unary(call, new byte[LARGE_RESPONSE_BYTES]))
                .add(SERVICE, "Metadata", (call, headers) -> unary(call, metadata(headers)))
                .add(SERVICE, "StreamingInput", (call, headers) -> new Input(call))
                .add(SERVICE, "StreamingOutput", (call, headers) -> new Output(call))
                .add(SERVICE, "FullDuplex", (call, headers) -> new Echo(call))
                .add(SERVICE, "Status", (call, headers) -> new Failing(call));
    }

    private static byte[] metadata(Http2Headers headers) {
        return (headers.get("x-grpc-test") + " " + headers.get("x-grpc-test-bin")).getBytes(StandardCharsets.US_ASCII);
    }

    private static CallListener unary(ServerCall call, byte[] response) {
        return new UnaryListener(call) {
            @Override
            protected void request(byte[] message) {
                call.send(response);
                call.close(GrpcStatus.OK);
            }
        };
    }

    /** Sends each message back. */
    private class Echo implements CallListener {
        final ServerCall call;

        Echo(ServerCall call) {
            this.call = call;
            call.closeAtDeadline();
        }

        @Override
        public void message(byte[] message) {
            call.send(message);
        }

        @Override
        public void halfClosed() {
            call.close(GrpcStatus.OK);
        }

        @Override
        public void closed(GrpcStatus status) {
            ended.add(status);
        }
    }

    /** Responds with the number of bytes received. */
    private final class Input extends Echo {
        private int bytes;

        Input(ServerCall call) {
            super(call);
        }

        @Override
        public void message(byte[] message) {
            bytes += message.length;
        }

        @Override
        public void halfClosed() {
            call.send(Integer.toString(bytes).getBytes(StandardCharsets.US_ASCII));
            super.halfClosed();
        }
    }

    private final class Output extends Echo {
        Output(ServerCall call) {
            super(call);
        }

        @Override
        public void message(byte[] message) {
            RESPONSE_SIZES.forEach(size -> call.send(new byte[size]));
        }
    }

    /** Ends with the message as the text of its status. */
    private final class Failing extends Echo {
        Failing(ServerCall call) {
            super(call);
        }

        @Override
        public void message(byte[] message) {
            call.close(new GrpcStatus(GrpcStatus.UNKNOWN, new String(message, StandardCharsets.UTF_8)));
        }
    }

    static MethodDescriptor<byte[], byte[]> unary(String service, String name) {
        return method(service, name, MethodType.UNARY);
    }

    private static MethodDescriptor<byte[], byte[]> method(String name, MethodType type) {
        return method(SERVICE, name, type);
    }

    private static MethodDescriptor<byte[], byte[]> method(String service, String name, MethodType type) {
        return MethodDescriptor.newBuilder(BYTES, BYTES)
                .setFullMethodName(service + "/" + name)
                .setType(type)
                .build();
    }

    private byte[] unary(String name, CallOptions options, byte... request) {
        return ClientCalls.blockingUnaryCall(channel, method(name, MethodType.UNARY), options, request);
    }

    private Status error(MethodDescriptor<byte[], byte[]> method, CallOptions options, byte... request) {
        return assertThrows(
                        StatusRuntimeException.class,
                        () -> ClientCalls.blockingUnaryCall(channel, method, options, request))
                .getStatus();
    }

    @Test
    void emptyUnary() {
        assertEquals(0, unary("EmptyCall", CallOptions.DEFAULT).length);
    }

    @Test
    void largeUnary() {
        byte[] response = unary("UnaryCall", CallOptions.DEFAULT, new byte[LARGE_REQUEST_BYTES]);
        assertEquals(LARGE_RESPONSE_BYTES, response.length);
    }

    @Test
    void clientCompressedUnary() {
        byte[] response =
                unary("UnaryCall", CallOptions.DEFAULT.withCompression("gzip"), new byte[LARGE_REQUEST_BYTES]);
        assertEquals(LARGE_RESPONSE_BYTES, response.length);
    }

    @Test
    void clientStreaming() throws Exception {
        Responses responses = new Responses();
        StreamObserver<byte[]> requests = ClientCalls.asyncClientStreamingCall(
                channel.newCall(method("StreamingInput", MethodType.CLIENT_STREAMING), CallOptions.DEFAULT), responses);
        for (int size : List.of(27_182, 8, 1_828, 45_904)) {
            requests.onNext(new byte[size]);
        }
        requests.onCompleted();
        assertArrayEquals("74922".getBytes(StandardCharsets.US_ASCII), responses.message());
    }

    @Test
    void serverStreaming() {
        Iterator<byte[]> responses = ClientCalls.blockingServerStreamingCall(
                channel, method("StreamingOutput", MethodType.SERVER_STREAMING), CallOptions.DEFAULT, new byte[0]);
        for (int size : RESPONSE_SIZES) {
            assertEquals(size, responses.next().length);
        }
        assertEquals(false, responses.hasNext());
    }

    @Test
    void pingPong() throws Exception {
        Responses responses = new Responses();
        StreamObserver<byte[]> requests = ClientCalls.asyncBidiStreamingCall(
                channel.newCall(method("FullDuplex", MethodType.BIDI_STREAMING), CallOptions.DEFAULT), responses);
        for (int size : RESPONSE_SIZES) {
            requests.onNext(new byte[size]);
            assertEquals(size, responses.message().length);
        }
        requests.onCompleted();
        assertEquals(Status.Code.OK, responses.end().getCode());
    }

    @Test
    void emptyStream() throws Exception {
        Responses responses = new Responses();
        ClientCalls.asyncBidiStreamingCall(
                        channel.newCall(method("FullDuplex", MethodType.BIDI_STREAMING), CallOptions.DEFAULT),
                        responses)
                .onCompleted();
        assertEquals(Status.Code.OK, responses.end().getCode());
    }

    @Test
    void customMetadata() {
        Metadata metadata = new Metadata();
        metadata.put(Metadata.Key.of("x-grpc-test", Metadata.ASCII_STRING_MARSHALLER), "value");
        metadata.put(Metadata.Key.of("x-grpc-test-bin", Metadata.BINARY_BYTE_MARSHALLER), new byte[] {1, 2, 3});
        byte[] seen = ClientCalls.blockingUnaryCall(
                io.grpc.ClientInterceptors.intercept(channel, MetadataUtils.newAttachHeadersInterceptor(metadata)),
                method("Metadata", MethodType.UNARY),
                CallOptions.DEFAULT,
                new byte[0]);
        assertEquals("value AQID", new String(seen, StandardCharsets.US_ASCII));
    }

    @Test
    void statusCodeAndMessage() {
        for (String text : List.of(
                "test status message",
                "\t\ntest with whitespace\r\nand Unicode BMP \u263A and non-BMP \uD83D\uDE08\t\n")) {
            Status status = error(
                    method("Status", MethodType.UNARY), CallOptions.DEFAULT, text.getBytes(StandardCharsets.UTF_8));
            assertEquals(Status.Code.UNKNOWN, status.getCode());
            assertEquals(text, status.getDescription());
        }
    }

    @Test
    void unimplementedMethodAndService() {
        Status method = error(method("Unimplemented", MethodType.UNARY), CallOptions.DEFAULT);
        assertEquals(Status.Code.UNIMPLEMENTED, method.getCode());
        assertEquals("unknown method Unimplemented for service " + SERVICE, method.getDescription());
        Status service = error(method("x.Y", "Z", MethodType.UNARY), CallOptions.DEFAULT);
        assertEquals(Status.Code.UNIMPLEMENTED, service.getCode());
        assertEquals("unknown service x.Y", service.getDescription());
    }

    @Test
    void cancelAfterBegin() throws Exception {
        ClientCall<byte[], byte[]> call =
                channel.newCall(method("StreamingInput", MethodType.CLIENT_STREAMING), CallOptions.DEFAULT);
        Responses responses = new Responses();
        StreamObserver<byte[]> requests = ClientCalls.asyncClientStreamingCall(call, responses);
        requests.onNext(new byte[1]);
        server.until("the call has begun", () -> server.memory().openCalls() == 1);
        call.cancel("test", null);
        assertEquals(Status.Code.CANCELLED, responses.end().getCode());
        assertEquals(GrpcStatus.CANCELLED, next(ended).code());
    }

    @Test
    void cancelAfterFirstResponse() throws Exception {
        ClientCall<byte[], byte[]> call =
                channel.newCall(method("FullDuplex", MethodType.BIDI_STREAMING), CallOptions.DEFAULT);
        Responses responses = new Responses();
        ClientCalls.asyncBidiStreamingCall(call, responses).onNext(new byte[1]);
        assertEquals(1, responses.message().length);
        call.cancel("test", null);
        assertEquals(Status.Code.CANCELLED, responses.end().getCode());
        assertEquals(GrpcStatus.CANCELLED, next(ended).code());
    }

    /** Both sides know the deadline; the server may end the call first, or learn that the client has. */
    @Test
    void timeoutOnSleepingServer() throws Exception {
        Responses responses = new Responses();
        ClientCalls.asyncBidiStreamingCall(
                        channel.newCall(
                                method("StreamingInput", MethodType.BIDI_STREAMING),
                                CallOptions.DEFAULT.withDeadlineAfter(50, TimeUnit.MILLISECONDS)),
                        responses)
                .onNext(new byte[1]);
        assertEquals(Status.Code.DEADLINE_EXCEEDED, responses.end().getCode());
        server.until("the server has ended it", () -> server.memory().openCalls() == 0);
    }

    /** Collects the responses of a stream. */
    private static final class Responses implements StreamObserver<byte[]> {
        private final BlockingQueue<Object> received = new LinkedBlockingQueue<>();

        byte[] message() throws InterruptedException {
            return (byte[]) next(received);
        }

        Status end() throws InterruptedException {
            return (Status) next(received);
        }

        @Override
        public void onNext(byte[] message) {
            received.add(message);
        }

        @Override
        public void onError(Throwable cause) {
            received.add(Status.fromThrowable(cause));
        }

        @Override
        public void onCompleted() {
            received.add(Status.OK);
        }
    }

    private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(TestServer.TIMEOUT_S, TimeUnit.SECONDS);
        if (next == null) {
            throw new AssertionError("no response within " + TestServer.TIMEOUT_S + " s");
        }
        return next;
    }
}
