package dev.rollcall.agent.cli;

import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.StreamCall;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** Connects a command to the store as an agent does: it logs in when it has to, and follows changed passwords and certificates. */
final class LastingBackend {
    private static final long REFRESH_MS = 5_000;

    private LastingBackend() {}

    static Backend create(
            Vertx vertx, List<StoreEndpoint> endpoints, @Nullable TlsCredentials tls, CredentialOptions credentials) {
        Backend store = new Upstream(vertx, endpoints, ClientOptions.DEFAULT.withTls(tls), new Random());
        if (tls != null) {
            repeat(vertx, tls::refresh);
        }
        String token = credentials.token();
        if (token != null) {
            return new WithToken(store, Caller.AGENT.withToken(token));
        }
        CredentialOptions.Login login = credentials.login();
        if (login == null) {
            return store;
        }
        AtomicReference<String> password = new AtomicReference<>(login.password());
        Path file = credentials.passwordFile();
        if (file != null && Files.isRegularFile(file)) {
            repeat(vertx, () -> password.set(PasswordFile.read(file)));
        }
        return new AuthenticatedBackend(store, login.user(), password::get, login.source());
    }

    /** After a failure, the previous content of the file stays in use. */
    private static void repeat(Vertx vertx, Runnable read) {
        vertx.setTimer(
                REFRESH_MS,
                id -> vertx.executeBlocking(Executors.callable(read), false).onComplete(done -> repeat(vertx, read)));
    }

    private record WithToken(Backend store, Caller caller) implements Backend {
        @Override
        public Future<byte[]> unary(EtcdMethod method, byte[] request, CallContext context) {
            return store.unary(method, request, context.withCaller(caller));
        }

        @Override
        public StreamCall open(EtcdMethod method, CallContext context, StreamSink sink) {
            return store.open(method, context.withCaller(caller), sink);
        }
    }
}
