package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import dev.rollcall.agent.cli.doctor.Diagnosis;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.StreamSink;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.storage.api.AuthenticateRequest;
import dev.rollcall.storage.api.AuthenticateResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import dev.rollcall.storage.api.TrustErrors;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.file.FileSystemOptions;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Blocking etcd client of the commands. */
final class BlockingEtcdClient implements AutoCloseable {
    private static final long TIMEOUT_MS = 10_000;
    /**
     * Longer timeouts than in an agent, which can fail over to other members: a command should also work with an overloaded
     * one.
     */
    private static final ClientOptions OPTIONS =
            new ClientOptions(8_000, TIMEOUT_MS, 32 * 1024 * 1024, 100, 5_000, 10_000, 5_000);

    private static final long CLOSE_TIMEOUT_MS = 2_000;
    private static final int PAGE_KEYS = 1_000;

    /** Codes that another server of HTTP/2 causes. */
    private static final Set<Integer> OTHER_SERVER = Set.of(GrpcStatus.UNKNOWN, GrpcStatus.UNIMPLEMENTED);

    private static final Set<Integer> UNAVAILABLE = Set.of(GrpcStatus.UNAVAILABLE, GrpcStatus.DEADLINE_EXCEEDED);

    private final Vertx vertx = newVertx();
    private final Context loop = vertx.getOrCreateContext();
    private final Upstream upstream;
    private volatile Caller caller;
    private final List<StoreEndpoint> endpoints;
    private final @Nullable TlsCredentials tls;
    private final String caOption;

    /** @param caOption the option that names the authority of these endpoints */
    BlockingEtcdClient(
            List<StoreEndpoint> endpoints, @Nullable TlsCredentials tls, String caOption, @Nullable String token) {
        this.caller = Caller.AGENT.withToken(token);
        upstream = new Upstream(vertx, endpoints, OPTIONS.withTls(tls), new Random());
        this.endpoints = endpoints;
        this.tls = tls;
        this.caOption = caOption;
    }

    private static Vertx newVertx() {
        return Vertx.vertx(new VertxOptions()
                .setEventLoopPoolSize(1)
                .setFileSystemOptions(
                        new FileSystemOptions().setFileCachingEnabled(false).setClassPathResolvingEnabled(false)));
    }

    /** Waits for a call that opens its own connections. */
    static <T> T once(Function<Vertx, Future<T>> call) {
        Vertx own = newVertx();
        try {
            return await(call.apply(own));
        } finally {
            own.close();
        }
    }

    /** Sends a request to any available endpoint. */
    <T extends Message> T call(EtcdMethod method, Message request, Parser<T> parser) {
        return await(start(upstream, method, request, parser).recover(failure -> explain(failure, endpoints)));
    }

    /** Like {@link #call}, but throws the {@link EtcdException} of a failed request. */
    <T extends Message> T callOrThrow(EtcdMethod method, Message request, Parser<T> parser) {
        Future<T> response = start(upstream, method, request, parser).recover(failure -> explain(failure, endpoints));
        try {
            return await(response);
        } catch (CommandException e) {
            throw response.cause() instanceof EtcdException error ? error : e;
        }
    }

    /** Passes all keys with a prefix to a consumer. Each page is of the revision at which it is read. */
    void scan(String prefix, Consumer<KeyValue> consumer) {
        scan(KeyRange.prefix(ByteString.copyFromUtf8(prefix)).request(), consumer);
    }

    void scan(RangeRequest.Builder request, Consumer<KeyValue> consumer) {
        request.setLimit(PAGE_KEYS);
        RangeResponse page;
        do {
            page = call(EtcdMethod.RANGE, request.build(), RangeResponse.parser());
            for (KeyValue pair : page.getKvsList()) {
                consumer.accept(pair);
                request.setKey(KeyRange.after(pair.getKey()));
            }
        } while (page.getMore());
    }

    /** Sets the token of later requests. */
    void useToken(@Nullable String token) {
        caller = Caller.AGENT.withToken(token);
    }

    /** Like {@link #call}, but returns null for this error. */
    <T extends Message> @Nullable T callUnless(
            EtcdError expected, EtcdMethod method, Message request, Parser<T> parser) {
        return await(start(upstream, method, request, parser)
                .recover(cause -> expected.matches(cause) ? Future.succeededFuture() : explain(cause, endpoints)));
    }

    /** Returns a token; null if authentication is disabled. */
    @Nullable
    String logIn(CredentialOptions.Login login) {
        var request = AuthenticateRequest.newBuilder().setName(login.user()).setPassword(login.password());
        AuthenticateResponse response = callUnless(
                EtcdError.AUTH_NOT_ENABLED, EtcdMethod.AUTHENTICATE, request.build(), AuthenticateResponse.parser());
        return response == null ? null : response.getToken();
    }

    /** Sends a request to one endpoint, without failover. */
    <T extends Message> Future<T> start(StoreEndpoint endpoint, EtcdMethod method, Message request, Parser<T> parser) {
        return start(upstream.to(endpoint), method, request, parser)
                .recover(failure -> explain(failure, List.of(endpoint)));
    }

    /** Requests the status of one endpoint. */
    Future<StatusResponse> status(StoreEndpoint endpoint) {
        return start(endpoint, EtcdMethod.STATUS, StatusRequest.getDefaultInstance(), StatusResponse.parser());
    }

    /** Waits for a response. */
    static <T> T await(Future<T> response) {
        try {
            return response.toCompletionStage()
                    .toCompletableFuture()
                    .get(TIMEOUT_MS + CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            String line = String.valueOf(response.cause().getMessage()).replaceFirst("^rollcall: ", "");
            throw response.cause() instanceof EtcdException error && UNAVAILABLE.contains(error.code())
                    ? CommandException.unavailable(line)
                    : new CommandException(line);
        } catch (TimeoutException e) {
            throw CommandException.unavailable("no response within " + TIMEOUT_MS / 1_000 + " s");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CommandException("interrupted");
        }
    }

    /** Receives the messages of a stream on an event loop. Blocking it applies back-pressure to the sender. */
    interface Receiver<T> {
        /** Returns whether it wants more. */
        boolean accept(T message) throws IOException;
    }

    /**
     * Sends a request, and passes on its responses until the server or the receiver ends the stream.
     *
     * @throws IOException that of the receiver
     */
    <T> void stream(EtcdMethod method, Message request, Parser<T> parser, Receiver<T> receiver)
            throws IOException, InterruptedException {
        Promise<@Nullable Void> done = Promise.promise();
        StreamSink sink = new ParsingSink<>(parser, receiver, done);
        loop.runOnContext(ignored -> upstream.open(method, CallContext.INTERNAL.withCaller(caller), sink)
                .message(request.toByteArray()));
        Future<?> end = done.future().recover(failure -> explain(failure, endpoints));
        try {
            end.toCompletionStage().toCompletableFuture().get();
        } catch (ExecutionException e) {
            if (end.cause() instanceof IOException failure) {
                throw failure;
            }
            throw new CommandException(String.valueOf(end.cause().getMessage()));
        }
    }

    private record ParsingSink<T>(Parser<T> parser, Receiver<T> receiver, Promise<@Nullable Void> done)
            implements StreamSink {
        @Override
        public void send(byte[] message) {
            try {
                if (!receiver.accept(parser.parseFrom(message))) {
                    done.tryComplete();
                }
            } catch (InvalidProtocolBufferException e) {
                done.tryFail("the response is not valid: " + e.getMessage());
            } catch (IOException | CommandException e) {
                done.tryFail(e);
            }
        }

        @Override
        public void end(@Nullable EtcdException error) {
            if (error == null) {
                done.tryComplete();
            } else {
                done.tryFail(error);
            }
        }
    }

    /** Fails with an error that says what to do. That of the transport only says which bytes it did not expect. */
    private <T> Future<T> explain(Throwable failure, List<StoreEndpoint> tried) {
        if (!(failure instanceof EtcdException error)) {
            return Future.failedFuture(failure);
        }
        String text = null;
        if (EtcdError.USER_EMPTY.matches(error)) {
            text = error.text()
                    + ": authentication is enabled: run 'rollcall login', or give --user, --token, or the certificate of a user with --cert and --key";
        } else if (EtcdError.USER_NOT_FOUND.matches(error)) {
            text = error.text() + ": create it with 'rollcall auth grant-service' or 'etcdctl user add'";
        } else if (error.code() == GrpcStatus.UNIMPLEMENTED && error.text().contains("rollcallpb.Trust")) {
            text = TrustErrors.noAuthority().text();
        } else if (error.code() == GrpcStatus.UNIMPLEMENTED && error.text().contains("rollcallpb")) {
            text = "this store has no long-lived tokens: they need voters of Rollcall, not etcd";
        } else if (EtcdError.TIMEOUT.matches(error) || error.code() == GrpcStatus.DEADLINE_EXCEEDED) {
            text = error.text()
                    + ": the cluster may have no quorum, see 'rollcall doctor'; a change can still take effect";
        } else if (isUntrusted(error.text())) {
            text = error.text() + "; give the server's CA with " + caOption;
        }
        if (text != null) {
            return Future.failedFuture(new EtcdException(error.code(), text));
        }
        boolean foreign = EtcdError.of(error) == null;
        List<StoreEndpoint> doubtful = tried.stream()
                .filter(endpoint ->
                        foreign && (OTHER_SERVER.contains(error.code()) || upstream.failedHandshake(endpoint)))
                .toList();
        return loop.executeBlocking(
                () -> {
                    String problems = doubtful.stream()
                            .map(endpoint -> Diagnosis.whyNoAgent(new AgentHttp(tried, tls, null), endpoint, true))
                            .filter(Objects::nonNull)
                            .collect(Collectors.joining("; "));
                    throw problems.isEmpty() ? error : new EtcdException(error.code(), problems);
                },
                false);
    }

    /** The etcd client keeps only the text of a failed handshake, which is that of Rollcall or of the JDK. */
    private static boolean isUntrusted(String error) {
        return error.contains("is signed by an unknown authority")
                || error.contains("unable to find valid certification path");
    }

    @Override
    public void close() {
        vertx.close()
                .toCompletionStage()
                .toCompletableFuture()
                .completeOnTimeout(null, CLOSE_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .join();
    }

    private <T extends Message> Future<T> start(Backend backend, EtcdMethod method, Message request, Parser<T> parser) {
        // etcd refuses a login with a token that has ended.
        Caller as = method == EtcdMethod.AUTHENTICATE ? Caller.AGENT : caller;
        Promise<T> response = Promise.promise();
        loop.runOnContext(
                ignored -> backend.unary(method, request.toByteArray(), new CallContext(as, false, TIMEOUT_MS))
                        .compose(bytes -> Requests.parseResponse(parser, bytes))
                        .onComplete(response));
        return response.future();
    }
}
