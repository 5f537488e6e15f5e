package dev.rollcall.agent.adapters.consul.http;

import dev.rollcall.agent.adapters.consul.http.request.JsonBody;
import dev.rollcall.agent.adapters.consul.http.request.PortNames;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusCodes;
import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Converts check definitions of Consul clients, with Consul's default values. */
public final class CheckBody {
    /** The fields of the types of checks that are not supported. */
    private static final List<String> OTHER_TYPES =
            List.of("Script", "UDP", "H2PING", "OSService", "AliasNode", "AliasService", "ProxyHTTP", "ProxyGRPC");

    private static final Duration TIMEOUT = Duration.ofSeconds(10);
    private static final Duration SCRIPT_TIMEOUT = Duration.ofSeconds(30);
    private static final List<String> TYPES = List.of("HTTP", "TCP", "GRPC", "ScriptArgs", "Args", "TTL");

    private CheckBody() {}

    /**
     * Converts a check.
     *
     * @param defaultId id for a check without one
     * @param defaultName name for a check without one
     * @throws InvalidServiceException if the definition is invalid or has an unsupported type
     */
    public static CheckDefinition parse(JsonBody body, String defaultId, String defaultName) {
        OTHER_TYPES.forEach(type -> body.refuse("use TTL, HTTP, TCP, GRPC or Args", type));
        body.refuseScopes();
        CheckAction action = action(body);
        String id = body.firstText("CheckID", "ID");
        CheckDefinition.Builder check = CheckDefinition.of(action)
                .id(id.isEmpty() ? defaultId : id)
                .name(body.text("Name").isEmpty() ? defaultName : body.text("Name"))
                .notes(body.text("Notes"))
                .initialStatus(initialStatus(body.text("Status")))
                .rise(Math.max(1, body.number("SuccessBeforePassing")))
                .fall(Math.max(1, body.number("FailuresBeforeCritical")));
        if (action.type() != CheckAction.Type.TTL) {
            Duration interval = body.duration("Interval");
            if (interval.isZero()) {
                throw new InvalidServiceException(
                        "Invalid check: Interval must be > 0 for Script, HTTP, TCP or gRPC checks");
            }
            Duration timeout = body.duration("Timeout");
            Duration defaultTimeout = action.type() == CheckAction.Type.COMMAND ? SCRIPT_TIMEOUT : TIMEOUT;
            check.interval(interval).timeout(timeout.isZero() ? defaultTimeout : timeout);
        }
        Duration deregisterAfter = body.duration("DeregisterCriticalServiceAfter");
        if (!deregisterAfter.isZero()) {
            // Consul raises shorter times as well.
            check.deregisterAfter(Collections.max(List.of(deregisterAfter, CheckDefinition.MIN_DEREGISTER_AFTER)));
        }
        // Options of other types of checks, which Consul ignores as well.
        body.ignore("Interval", "Timeout", "Shell", "Method", "Header", "Body", "DisableRedirects");
        body.ignore("TLSSkipVerify", "TLSServerName", "TCPUseTLS", "GRPCUseTLS", "H2PingUseTLS");
        body.ignore("ID", "ServiceID", "Token", "OutputMaxSize");
        check.warnAfter(Math.max(0, body.number("FailuresBeforeWarning")));
        body.refuseUnread();
        return check.build();
    }

    private static Status initialStatus(String text) {
        if (!text.isEmpty() && !Check.BY_SEVERITY.contains(text)) {
            throw new InvalidServiceException("Bad check status '" + text + "': use passing, warning or critical");
        }
        return text.isEmpty() ? Status.CRITICAL : Status.parse(text);
    }

    private static CheckAction action(JsonBody body) {
        List<String> types = TYPES.stream().filter(body::isSet).toList();
        boolean twoNames = types.equals(List.of("ScriptArgs", "Args"))
                && body.texts("Args").equals(body.texts("ScriptArgs"));
        if (types.size() > 1 && !twoNames) {
            throw new InvalidServiceException(
                    "Invalid check: " + String.join(" and ", types) + " cannot be combined: use a check for each");
        }
        String container = body.text("DockerContainerID");
        if (!container.isEmpty() && (container.startsWith("-") || !(body.isSet("Args") || body.isSet("ScriptArgs")))) {
            throw new InvalidServiceException(
                    "Invalid check: DockerContainerID needs the name of a container, and Args");
        }
        if (!body.text("HTTP").isEmpty()) {
            String url = body.text("HTTP").replace(" ", "%20");
            String method = body.text("Method").isEmpty() ? "GET" : body.text("Method");
            Map<String, List<String>> headers = headers(body);
            String content = body.text("Body");
            boolean redirects = !body.flag("DisableRedirects");
            CheckTls tls = tls(body, url.regionMatches(true, 0, "https://", 0, 8));
            return new CheckAction.Http(url, method, headers, content, StatusCodes.SUCCESS, redirects, tls);
        }
        if (!body.text("TCP").isEmpty()) {
            return CheckAction.tcp(PortNames.resolve(body.text("TCP")), tls(body, body.flag("TCPUseTLS")));
        }
        if (!body.text("GRPC").isEmpty()) {
            return CheckAction.grpc(PortNames.resolve(body.text("GRPC")), tls(body, body.flag("GRPCUseTLS")));
        }
        List<String> args = body.isSet("ScriptArgs") ? body.texts("ScriptArgs") : body.texts("Args");
        if (!args.isEmpty()) {
            Stream<String> docker = container.isEmpty() ? Stream.empty() : Stream.of("docker", "exec", container);
            return CheckAction.Command.ofConsul(
                    Stream.concat(docker, args.stream()).toList());
        }
        Duration ttl = body.duration("TTL");
        if (ttl.isZero()) {
            throw new InvalidServiceException(
                    "Invalid check: TTL must be > 0 for TTL checks, or the check needs HTTP, TCP, GRPC or Args");
        }
        return new CheckAction.Ttl(ttl);
    }

    private static @Nullable CheckTls tls(JsonBody body, boolean used) {
        if (!used) {
            return null;
        }
        CheckTls tls = new CheckTls(null, !body.flag("TLSSkipVerify"));
        return tls.withServerName(body.text("TLSServerName"));
    }

    private static Map<String, List<String>> headers(JsonBody body) {
        JsonBody headers = new JsonBody(body.object("Header"));
        Map<String, List<String>> values = new LinkedHashMap<>();
        headers.source().fieldNames().forEach(name -> values.put(name, headers.texts(name)));
        return values;
    }
}
