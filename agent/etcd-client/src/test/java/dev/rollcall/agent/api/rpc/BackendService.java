package dev.rollcall.agent.api.rpc;

import dev.rollcall.agent.base.Failures;
import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.Caller;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.agent.call.StreamCall;
import dev.rollcall.agent.call.StreamSink;
import dev.rollcall.agent.grpc.CallListener;
import dev.rollcall.agent.grpc.GrpcService;
import dev.rollcall.agent.grpc.ServerCall;
import dev.rollcall.agent.grpc.ServiceRegistry;
import dev.rollcall.agent.grpc.UnaryListener;
import dev.rollcall.net.GrpcStatus;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import io.netty.handler.codec.http2.Http2Headers;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** Serves a backend over gRPC for the tests of the client, which cannot depend on the services of an agent. */
final class BackendService {
    private BackendService() {}

    static GrpcService of(Backend backend) {
        ServiceRegistry services = new ServiceRegistry();
        for (EtcdMethod method : EtcdMethod.values()) {
            services.add(method.service(), method.method(), (call, headers) -> start(backend, method, call, headers));
        }
        return new GrpcService(services, 2 << 20, status(EtcdError.TOO_MANY_REQUESTS.exception()));
    }

    private static CallListener start(Backend backend, EtcdMethod method, ServerCall call, Http2Headers headers) {
        CallContext context = new CallContext(
                new Caller(
                        headers.contains(CallContext.FORWARDED_KEY) ? Caller.Kind.FORWARDED : Caller.Kind.CLIENT,
                        call.remoteAddress(),
                        Objects.toString(headers.get(CallContext.TOKEN_KEY), null),
                        null),
                headers.contains(CallContext.REQUIRE_LEADER_KEY),
                call.timeoutMs());
        if (context.forwarded()) {
            call.markForwarded();
        }
        if (method.kind() != EtcdMethod.Kind.READ && method.kind() != EtcdMethod.Kind.WRITE) {
            call.markLongLived();
            call.closeAtDeadline();
            AtomicBoolean ended = new AtomicBoolean();
            return listener(backend.open(method, context, sink(call, ended)), ended);
        }
        return new UnaryListener(call) {
            @Override
            protected void request(byte[] message) {
                backend.unary(method, message, context)
                        .onSuccess(call::send)
                        .onComplete((response, failure) -> call.close(status(failure)));
            }

            @Override
            public void closed(GrpcStatus status) {}
        };
    }

    private static GrpcStatus status(@Nullable Throwable failure) {
        EtcdException error = failure == null ? null : Failures.asEtcd(failure);
        return error == null ? GrpcStatus.OK : new GrpcStatus(error.code(), error.text());
    }

    private static StreamSink sink(ServerCall call, AtomicBoolean ended) {
        return new StreamSink() {
            @Override
            public void send(byte[] message) {
                call.send(message);
            }

            @Override
            public boolean writable() {
                return call.isWritable();
            }

            @Override
            public void onWritable(Runnable handler) {
                call.onWritable(handler);
            }

            @Override
            public void end(@Nullable EtcdException error) {
                ended.set(true);
                call.close(status(error));
            }
        };
    }

    private static CallListener listener(StreamCall stream, AtomicBoolean ended) {
        return new CallListener() {
            @Override
            public void message(byte[] message) {
                stream.message(message);
            }

            @Override
            public void halfClosed() {
                stream.halfClose();
            }

            @Override
            public void closed(GrpcStatus status) {
                if (!ended.get()) {
                    stream.cancel();
                }
            }
        };
    }
}
