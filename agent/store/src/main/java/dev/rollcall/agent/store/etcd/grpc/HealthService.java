package dev.rollcall.agent.store.etcd.grpc;

import com.google.protobuf.StringValue;
import dev.rollcall.agent.transport.server.CallListener;
import dev.rollcall.agent.transport.server.UnaryListener;
import dev.rollcall.storage.api.GrpcStatus;
import java.io.IOException;

/**
 * {@code grpc.health.v1.Health}, by which etcd's clients tell a live member from a hung one. Only the whole server, service "", has a
 * status, and that is always SERVING. The request has the layout of a {@link StringValue}; the responses are encoded by hand.
 */
final class HealthService {
    private static final String NAME = "grpc.health.v1.Health";
    private static final byte[] SERVING = {0x08, 1};
    private static final byte[] SERVICE_UNKNOWN = {0x08, 3};

    private HealthService() {}

    static void addTo(EtcdGrpcService services) {
        services.add("unary", NAME, "Check", (call, headers) -> new Check(call));
        services.add("server_stream", NAME, "Watch", (call, headers) -> new Watch(call));
    }

    private static final class Check extends UnaryListener {
        private final MeteredCall call;

        Check(MeteredCall call) {
            super(call.call());
            this.call = call;
        }

        @Override
        protected void request(byte[] message) {
            call.received(message);
            try {
                if (isWholeServer(message)) {
                    call.send(SERVING);
                    call.call().close(GrpcStatus.OK);
                } else {
                    call.call().close(new GrpcStatus(GrpcStatus.NOT_FOUND, "unknown service"));
                }
            } catch (IOException e) {
                call.call().close(unreadable(e));
            }
        }

        @Override
        public void closed(GrpcStatus status) {
            call.closed(status);
        }
    }

    /** Sends the status once and stays open, since the status never changes. */
    private record Watch(MeteredCall call) implements CallListener {
        Watch {
            call.call().markLongLived();
        }

        @Override
        public void message(byte[] message) {
            call.received(message);
            try {
                call.send(isWholeServer(message) ? SERVING : SERVICE_UNKNOWN);
            } catch (IOException e) {
                call.call().close(unreadable(e));
            }
        }

        @Override
        public void halfClosed() {}

        @Override
        public void closed(GrpcStatus status) {
            call.closed(status);
        }
    }

    private static GrpcStatus unreadable(IOException e) {
        return new GrpcStatus(GrpcStatus.INTERNAL, "grpc: error unmarshalling request: " + e.getMessage());
    }

    private static boolean isWholeServer(byte[] message) throws IOException {
        return StringValue.parseFrom(message).getValue().isEmpty();
    }
}
