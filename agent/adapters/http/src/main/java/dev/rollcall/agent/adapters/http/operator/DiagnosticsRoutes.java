package dev.rollcall.agent.adapters.http.operator;

import dev.rollcall.agent.transport.http.AllowedMethods;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.RouteList;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.registry.platform.runtime.Platform;
import io.vertx.core.Future;
import io.vertx.core.http.HttpHeaders;
import io.vertx.ext.web.Router;
import io.vertx.ext.web.RoutingContext;
import java.lang.management.ManagementFactory;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.management.JMException;
import javax.management.ObjectName;
import javax.management.ReflectionException;

/**
 * Routes for {@code rollcall support-bundle}: {@code /debug/threads}, {@code /debug/config} and {@code /debug/log}; and {@code /debug/routes}. While
 * authentication is enabled, they need a user with the role {@code root}, like a snapshot of the store.
 */
public final class DiagnosticsRoutes {
    /** The user in {@code http://user:password@host}. */
    private static final Pattern USER = Pattern.compile("(?<=://)[^/@\\s]*@");
    /** The parameters in {@code http://host/path?key=..}. Health checks may need such a key, and the log names their URLs. */
    private static final Pattern PARAMETERS = Pattern.compile("(://[^\\s?]*\\?)[^\\s\"]+");

    private final Function<RoutingContext, Future<Void>> requireRoot;
    private final Map<String, Callable<String>> pages;
    private final AtomicBoolean running = new AtomicBoolean();

    /**
     * @param requireRoot fails with a {@link RejectedException} for other callers
     * @param config supplies the configuration without secrets
     * @param log supplies the latest log lines
     */
    public DiagnosticsRoutes(
            Function<RoutingContext, Future<Void>> requireRoot, Callable<String> config, Callable<String> log) {
        this.requireRoot = requireRoot;
        this.pages = Map.of("threads", DiagnosticsRoutes::threads, "config", config, "log", log);
    }

    /** Mounts all routes. */
    public void mountOn(Router router) {
        pages.forEach((name, page) -> mount(router, name, page));
        mount(router, "routes", () -> RouteList.of(router));
    }

    private void mount(Router router, String name, Callable<String> page) {
        router.get("/debug/" + name)
                .handler(context -> requireRoot
                        .apply(context)
                        .onComplete(permitted -> send(context, page), cause -> refuse(context, cause)));
        router.route("/debug/" + name).handler(AllowedMethods.refuse("GET", Problem::send));
    }

    private static void refuse(RoutingContext context, Throwable cause) {
        int status = cause instanceof RejectedException rejected ? rejected.status() : 500;
        Problem.send(context, status, String.valueOf(cause.getMessage()));
    }

    /** One page is created at a time, since a thread dump stops all threads. */
    private void send(RoutingContext context, Callable<String> page) {
        if (!running.compareAndSet(false, true)) {
            Problem.send(context, 503, "another request for diagnostics is running: try again");
            return;
        }
        context.vertx()
                .executeBlocking(page, false)
                .onComplete(done -> running.set(false))
                .onSuccess(text -> context.response()
                        .putHeader(HttpHeaders.CONTENT_TYPE, "text/plain; charset=utf-8")
                        .putHeader(HttpHeaders.CACHE_CONTROL, "no-store")
                        .putHeader("X-Content-Type-Options", "nosniff")
                        .end(withoutSecrets(text)))
                .onFailure(cause -> refuse(context, cause));
    }

    /** Hides the users and the parameters of URLs. */
    public static String withoutSecrets(String text) {
        return PARAMETERS.matcher(USER.matcher(text).replaceAll("(hidden)@")).replaceAll("$1(hidden)");
    }

    /** Returns the stacks of all threads, as {@code jcmd PID Thread.print} does. A complete JRE adds their processor time. */
    public static String threads() throws JMException {
        if (Platform.CURRENT.isJvm()) {
            ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
            String[] signature = {String[].class.getName()};
            try {
                return String.valueOf(ManagementFactory.getPlatformMBeanServer()
                        .invoke(commands, "threadPrint", new Object[] {new String[0]}, signature));
            } catch (ReflectionException noSuchCommand) {
                // A reduced JRE, like that of the image, can lack the diagnostic commands.
            }
        }
        StringBuilder dump = new StringBuilder("Full thread dump\n");
        Thread.getAllStackTraces().forEach((thread, stack) -> {
            dump.append("\n\"" + thread.getName() + "\"\n   java.lang.Thread.State: " + thread.getState() + "\n");
            Stream.of(stack).forEach(frame -> dump.append("\tat " + frame + "\n"));
        });
        return dump.toString();
    }
}
