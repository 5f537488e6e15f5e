package dev.rollcall.agent.http;

import dev.rollcall.agent.base.Requests;
import dev.rollcall.agent.call.Backend;
import dev.rollcall.agent.call.CallContext;
import dev.rollcall.agent.call.Caller;
import dev.rollcall.agent.call.EtcdMethod;
import dev.rollcall.storage.api.StatusRequest;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * Routes for {@code rollcall support-bundle}: {@code /debug/threads}, {@code /debug/config} and {@code /debug/log}. While
 * authentication is enabled, they need the token of a user with the role {@code root}, like a snapshot of the store.
 */
public final class DiagnosticsRoutes {
    private static final long CHECK_TIMEOUT_MS = 5_000;
    /** The user in {@code http://user:password@host}. */
    private static final Pattern USER = Pattern.compile("(?<=://)[^/@\\s]*@");
    /** The parameters in {@code http://host/path?key=..}. Health checks may need such a key, and the log names their URLs. */
    private static final Pattern PARAMETERS = Pattern.compile("(://[^\\s?]*\\?)[^\\s\"]+");

    private final Backend backend;
    private final Map<String, Callable<String>> pages;
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * @param backend checks the user
     * @param config supplies the configuration without secrets
     * @param log supplies the latest log lines
     */
    public DiagnosticsRoutes(Backend backend, Callable<String> config, Callable<String> log) {
        this.backend = backend;
        this.pages = Map.of("threads", DiagnosticsRoutes::threads, "config", config, "log", log);
    }

    /** Mounts all routes. */
    public void mountOn(Router router) {
        pages.forEach((name, page) ->
                router.route("/debug/" + name).handler(AllowedMethods.only("GET", context -> send(context, page))));
    }

    /** One page is created at a time, since a thread dump stops all threads. */
    private void send(RoutingContext context, Callable<String> page) {
        if (!running.compareAndSet(false, true)) {
            Problem.send(context, 503, "another request for diagnostics is running: try again");
            return;
        }
        requireRoot(Caller.ofHttp(context.request()))
                .compose(permitted -> context.vertx().executeBlocking(page, false))
                .onComplete(done -> running.set(false))
                .onSuccess(text -> context.response()
                        .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                        .putHeader(HttpHeaders.CACHE_CONTROL, "no-store")
                        .putHeader("X-Content-Type-Options", "nosniff")
                        .end(withoutSecrets(text)))
                .onFailure(cause -> refuse(context, cause));
    }

    private static String withoutSecrets(String text) {
        return PARAMETERS.matcher(USER.matcher(text).replaceAll("(hidden)@")).replaceAll("$1(hidden)");
    }

    /** One member decides alone, so this works without a quorum. etcd ignores the question, but only its root may list roles. */
    private Future<byte[]> requireRoot(Caller caller) {
        CallContext call = new CallContext(caller, false, CHECK_TIMEOUT_MS);
        return backend.unary(
                        EtcdMethod.STATUS,
                        StatusRequest.newBuilder().setRequireRoot(true).build().toByteArray(),
                        call)
                .compose(status ->
                        Requests.parse(StatusResponse.parser(), status).getRootChecked()
                                ? Future.succeededFuture(status)
                                : backend.unary(EtcdMethod.ROLE_LIST, new byte[0], call))
                .timeout(CHECK_TIMEOUT_MS, TimeUnit.MILLISECONDS);
    }

    private static void refuse(RoutingContext context, Throwable cause) {
        int status = StoreErrors.status(cause);
        String detail = switch (status) {
            case 401 -> "authentication is enabled: send the token of a user with the role root";
            case 403 -> "only users with the role root may read this";
            default -> "the user cannot be checked: " + cause.getMessage();
        };
        new Problem(status, detail).send(context);
    }

    /** Returns the stacks of all threads with their processor time, as {@code jcmd PID Thread.print} does. */
    private static String threads() throws JMException {
        return String.valueOf(ManagementFactory.getPlatformMBeanServer()
                .invoke(
                        new ObjectName("com.sun.management:type=DiagnosticCommand"),
                        "threadPrint",
                        new Object[] {new String[0]},
                        new String[] {String[].class.getName()}));
    }
}
