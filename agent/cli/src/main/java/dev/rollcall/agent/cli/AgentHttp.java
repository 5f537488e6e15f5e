package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.AgentApi;
import dev.rollcall.agent.cli.doctor.Diagnosis;
import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.TargetText;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Target;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests to the first agent that responds, and explains their failures. The parameter {@code field} names a field that
 * distinguishes the response of an agent from that of another program; null if the endpoint is known to be an agent.
 */
final class AgentHttp implements AgentApi {

    /** For requests that wait for the store and for the agent that owns an instance. */
    static final Duration OWNER_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(3);
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(10);
    /** An event stream has a heartbeat every 15 s. */
    private static final Duration SILENCE_TIMEOUT = Duration.ofSeconds(35);

    /** Agents confirm their list every 5 s. */
    private static final long WARNING_AGE_SECONDS = 15;

    private static final int MAX_BODY_BYTES = 1 << 30;

    private final List<StoreEndpoint> endpoints;
    private final boolean hasToken;
    private final HttpCall.Client client;

    AgentHttp(List<StoreEndpoint> endpoints, @Nullable TlsCredentials tls, @Nullable String token) {
        this.endpoints = endpoints;
        this.hasToken = token != null;
        this.client = new HttpCall.Client(tls, token);
    }

    /** Asks one agent, which may be down, with a short timeout for the connection. */
    @Override
    public HttpResult get(StoreEndpoint endpoint, String path) throws IOException {
        try {
            return new HttpCall(client, endpoint, path, READ_TIMEOUT)
                    .connectWithin(PROBE_TIMEOUT)
                    .read(MAX_BODY_BYTES);
        } catch (IOException e) {
            throw new IOException(HttpCall.reason(e), e);
        }
    }

    JsonReader get(String path, @Nullable String field) {
        return send("GET", path, "", field, READ_TIMEOUT);
    }

    /** Returns a response that only serves a warning; an empty object if the request fails. */
    JsonReader getOrEmpty(String path) {
        try {
            return get(path, null);
        } catch (CommandException e) {
            return new JsonReader(new JsonObject());
        }
    }

    /** Returns the objects of the list in a field. */
    List<JsonReader> list(String path, String field) {
        return get(path, field).children(field);
    }

    /** Returns a response with a list, and warns if that is old or incomplete. */
    JsonReader lookup(String path, String field, Consumer<String> warnings) {
        HttpResult response = request("GET", path, "", field, READ_TIMEOUT);
        JsonReader list = response.json();
        if (response.ageSeconds() >= WARNING_AGE_SECONDS) {
            boolean ofSites = path.contains("site=") || response.body().contains("\"site\":");
            warnings.accept(
                    "this list is " + response.ageSeconds() + " s old: the agent has lost contact with the quorum"
                            + (ofSites ? ", or a link is lost: see rollcall site list" : ""));
        }
        if (list.flag("incomplete")) {
            warnings.accept("this list is incomplete: the agent lacks the memory for all "
                    + (list.has("agents") ? "agents" : "instances, or has only its saved lists"));
        }
        return list;
    }

    /** Looks up the instances of a target, in any status. The response has {@code target} unless that is a whole service. */
    JsonReader instances(String target, FilterOption filter, Consumer<String> warnings) {
        return lookup(filter.addTo(this, TargetText.path(target) + "?all=true"), "instances", warnings);
    }

    /** Returns the {@link #instances} of a subset or a named port; null if the text names a whole service, or none. Refuses a site. */
    @Nullable
    JsonReader subset(String text) {
        JsonReader found;
        try {
            found = TargetText.maySelect(text) ? instances(text, new FilterOption(), warning -> {}) : null;
        } catch (CommandException e) {
            if (e.httpStatus() == 400 || (e.httpStatus() == 404 && text.contains("site="))) {
                throw e;
            }
            return null; // A change of a registered name must not depend on a lookup.
        }
        boolean selects = found != null && !found.text("service").equals(Labels.of(text));
        if (selects && Target.namesSite(text)) {
            throw new CommandException("'" + text + "' names a site, but this command works only at the agent's own:"
                    + " omit the site, and give an agent of that site in --endpoints");
        }
        return selects ? found : null;
    }

    /** Returns the instances of a lookup without those that a failover has added. */
    static Stream<JsonReader> localInstances(JsonReader listing) {
        List<String> others = listing.texts("failedOverTo");
        return listing.children("instances").stream().filter(one -> !others.contains(one.text("site")));
    }

    JsonReader send(String method, String path, String body, @Nullable String field, Duration timeout) {
        return request(method, path, body, field, timeout).json();
    }

    /** Removes the fields of a request that are not set. */
    static JsonObject withoutNulls(JsonObject request) {
        request.getMap().values().removeIf(Objects::isNull);
        return request;
    }

    /** Opens an event stream of one agent. Reads fail when its heartbeats stop. */
    InputStream events(StoreEndpoint endpoint, String path) {
        try {
            HttpCall call = new HttpCall(client, endpoint, path, SILENCE_TIMEOUT).accept("text/event-stream");
            if (call.status() != 200) {
                throw refusal(endpoint, call.read(MAX_BODY_BYTES));
            }
            if (!call.header("Content-Type").startsWith("text/event-stream")) {
                call.stream().close();
                throw new CommandException(endpoint + " sends no events, so it is no agent: set --endpoints");
            }
            return call.stream();
        } catch (IOException e) {
            throw new CommandException("no agent responds at " + endpoint + " (" + HttpCall.reason(e) + ")");
        }
    }

    private HttpResult request(String method, String path, String content, @Nullable String field, Duration timeout) {
        List<String> silent = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        for (StoreEndpoint endpoint : endpoints) {
            boolean connected = false;
            try {
                HttpCall call = new HttpCall(client, endpoint, path, timeout);
                if (!method.equals("GET")) {
                    call.sendOnce(method, content);
                    connected = true;
                }
                HttpResult response = call.read(MAX_BODY_BYTES);
                if (response.ok() && (field == null || response.json().has(field))) {
                    return response;
                }
                String problem = field == null ? null : whyNoAgent(endpoint, response);
                if (problem == null) {
                    throw refusal(endpoint, response);
                }
                problems.add(problem);
            } catch (IOException e) {
                String problem = isSilence(e) ? null : Diagnosis.whyNoAgent(this, endpoint, false);
                if (problem != null) {
                    problems.add(problem);
                } else if (connected) {
                    throw CommandException.unavailable(endpoint + " did not respond (" + HttpCall.reason(e)
                            + "): the request may have taken effect");
                } else {
                    silent.add(endpoint + " (" + HttpCall.reason(e) + ")");
                }
            }
        }
        if (!silent.isEmpty()) {
            problems.add("no agent responds at " + String.join(", ", silent)
                    + ": check that it has started, or set --endpoints");
        }
        String all = String.join("; ", problems);
        throw silent.isEmpty() ? new CommandException(all) : CommandException.unavailable(all);
    }

    private @Nullable String whyNoAgent(StoreEndpoint endpoint, HttpResult response) {
        int status = response.status();
        // A proxy in front of an agent responds with 502 to 504.
        if (status == 401 || (status >= 502 && status <= 504)) {
            return null;
        }
        String problem = Diagnosis.whyNoAgent(this, endpoint, false);
        return problem == null && status == 404 && response.body().startsWith("<html>")
                ? endpoint + " serves only metrics and probes: name the client port with --endpoints"
                : problem;
    }

    private CommandException refusal(StoreEndpoint endpoint, HttpResult response) {
        String detail = response.detail();
        if (response.status() == 401 && !hasToken) {
            detail =
                    "authentication is enabled, and the agent lends no user to this host (see its --anonymous-hosts and --agent-user):"
                            + " give --user, --token, or a --cert that names a user";
        } else if (response.status() == 401 && response.body().isEmpty()) {
            detail = "the token is unknown, revoked or expired";
        }
        return new CommandException(endpoint + " returned " + response.status() + ": " + detail, response.status());
    }

    /** Whether no program has responded, so that further requests would only take time. */
    private static boolean isSilence(IOException e) {
        return e instanceof ConnectException
                || e instanceof NoRouteToHostException
                || e instanceof UnknownHostException
                || e instanceof SocketTimeoutException;
    }
}
