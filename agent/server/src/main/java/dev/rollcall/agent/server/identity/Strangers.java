package dev.rollcall.agent.server.identity;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.http.Problem;
import dev.rollcall.agent.transport.http.message.RequestHead;
import dev.rollcall.agent.transport.server.ServiceRegistry;
import dev.rollcall.storage.api.GrpcStatus;
import io.vertx.ext.web.RoutingContext;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a cluster without authentication closed to other hosts that have no certificate of it, unless {@code --insecure} opens it.
 * They still get health, the version and the metrics, and can join with an invitation.
 *
 * @param authentication whether it is enabled, so that the store decides
 * @param isEnrolled tests the fingerprint of a key
 */
public record Strangers(AgentConfig config, BooleanSupplier authentication, Predicate<String> isEnrolled) {
    private static final String REFUSAL =
            "this cluster has no authentication, so other hosts need one of its certificates: run"
                    + " 'rollcall auth init' on the host of a voter, or open it to the network with --insecure";

    private static final Set<String> OPEN_METHODS = Set.of(
            EtcdMethod.ENROLL.path(),
            EtcdMethod.RENEW.path(),
            "/grpc.health.v1.Health/Check",
            "/grpc.health.v1.Health/Watch");

    /** Without TLS, and without the flag, an agent has no listener for other hosts. */
    private boolean mayConnect() {
        return !config.listen().insecure() && config.tls().clients() != null;
    }

    public void guard(ServiceRegistry services) {
        if (mayConnect()) {
            services.guardBy((call, path) -> call.isLocal()
                            || authentication.getAsBoolean()
                            || call.isCertified()
                            || hasKey(call.commonName())
                            || OPEN_METHODS.contains(path)
                    ? null
                    : new GrpcStatus(GrpcStatus.UNAUTHENTICATED, "rollcall: " + REFUSAL));
        }
    }

    /** Returns whether an HTTP request may go on, and otherwise responds to it. The files of the web page are open. */
    public boolean admits(RoutingContext context) {
        boolean admitted =
                admits(RequestHead.of(context)) || context.normalizedPath().matches("/ui(/.*)?|/");
        if (!admitted) {
            Problem.send(context, 401, REFUSAL);
        }
        return admitted;
    }

    public boolean admits(RequestHead request) {
        return !mayConnect() || admitsOnAnyPort(request);
    }

    /** The port for metrics can be open to other hosts although the client port is not. */
    public boolean admitsOnAnyPort(RequestHead request) {
        if (request.isLocal() || config.listen().insecure() || authentication.getAsBoolean()) {
            return true;
        }
        SSLSession session = request.session();
        return request.isCertified(config.tls()::clientName)
                || (session != null && hasKey(config.tls().clientName(session)));
    }

    private boolean hasKey(@Nullable String name) {
        return name != null && isEnrolled.test(name);
    }
}
