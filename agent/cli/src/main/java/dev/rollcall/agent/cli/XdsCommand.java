package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.Resilience;
import dev.rollcall.registry.model.Target;
import dev.rollcall.registry.platform.settings.Values;
import io.netty.util.NetUtil;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "xds",
        description = "Prints the files with which Envoy and gRPC find services.",
        subcommands = XdsCommand.Bootstrap.class,
        footer = {"", "Example: rollcall xds bootstrap envoy > envoy.json"})
final class XdsCommand {

    @Command(
            name = "bootstrap",
            description = "Prints the bootstrap file of an xDS client, as JSON. It needs no running agent.",
            subcommands = {Envoy.class, Grpc.class},
            footer = {"", "Example: rollcall xds bootstrap grpc --zone eu-1 > xds.json"})
    static final class Bootstrap {}

    /** The options of both clients. */
    @Command
    abstract static class Client extends BaseCommand implements Runnable {
        @Option(
                names = "--endpoints",
                paramLabel = "URL,..",
                description =
                        "agents, as the client reaches them (default: $ROLLCALL_ENDPOINTS, else $ETCDCTL_ENDPOINTS, else ${DEFAULT-VALUE})")
        private String endpoints = Commands.DEFAULT_ENDPOINT;

        @Option(
                names = "--zone",
                paramLabel = "ZONE",
                description = "zone of the client, whose instances it prefers (default: none)")
        private String zone = "";

        @Option(
                names = "--id",
                paramLabel = "NAME",
                description = "name of the client in the agent's log (default: envoy or grpc)")
        private String id = "";

        @Mixin
        private TlsOptions tls = new TlsOptions();

        @Mixin
        ResilienceOption resilience = new ResilienceOption();

        /** Returns the level in the node's metadata, by which the agent shapes its resources. */
        Resilience resilienceLevel() {
            return resilience.isOn() ? Resilience.ON : Resilience.OFF;
        }

        /** @param files the paths of {@link TlsOptions#paths} */
        abstract JsonObject bootstrap(List<StoreEndpoint> agents, Map<String, String> files);

        @Override
        public final void run() {
            try {
                List<StoreEndpoint> agents = tls.parse(endpoints);
                JsonObject node = JsonObject.of("id", id.isEmpty() ? spec().name() : id, "cluster", spec().name());
                // Node.js needs a locality, also an empty one.
                node.put("locality", zone.isEmpty() ? new JsonObject() : JsonObject.of("zone", zone));
                node.put(
                        "metadata",
                        JsonObject.of(Resilience.METADATA_KEY, resilienceLevel().label()));
                Map<String, String> files = tls.paths();
                boolean secure = agents.stream().allMatch(StoreEndpoint::tls);
                refuseIf(!files.isEmpty() && !secure, "certificates need --endpoints that begin with https://");
                JsonObject file = JsonObject.of("node", node).mergeIn(bootstrap(agents, files));
                out().println(file.encodePrettily());
            } catch (IllegalArgumentException e) {
                throw usage(String.valueOf(e.getMessage()));
            }
        }
    }

    @Command(
            name = "grpc",
            description = "Prints the file with which gRPC for Java, Go, C-core and Node.js resolves xds:///SERVICE.",
            footer = {"", "Example: rollcall xds bootstrap grpc > xds.json; export GRPC_XDS_BOOTSTRAP=$PWD/xds.json"})
    static final class Grpc extends Client {
        private static final Map<String, String> FIELDS =
                Map.of("cacert", "ca_certificate_file", "cert", "certificate_file", "key", "private_key_file");

        @Override
        JsonObject bootstrap(List<StoreEndpoint> agents, Map<String, String> files) {
            JsonObject config = new JsonObject();
            files.forEach((option, path) -> config.put(FIELDS.get(option), path));
            if (!files.isEmpty()) {
                report("gRPC-Java ignores these certificates: it uses the trust store of its JVM, and sends none");
            }
            JsonArray servers = new JsonArray();
            for (StoreEndpoint agent : agents) {
                JsonObject credentials = agent.tls()
                        ? JsonObject.of("type", "tls", "config", config)
                        : JsonObject.of("type", "insecure");
                servers.add(JsonObject.of(
                        "server_uri", agent.authority(),
                        "channel_creds", JsonArray.of(credentials),
                        "server_features", JsonArray.of("xds_v3")));
            }
            return JsonObject.of("xds_servers", servers);
        }
    }

    @Command(
            name = "envoy",
            description =
                    "Prints a configuration with which Envoy forwards each request to the service in its Host header.",
            footer = {
                "",
                "Example: rollcall xds bootstrap envoy --listen 127.0.0.1:8000 > envoy.json; envoy -c envoy.json"
            })
    static final class Envoy extends Client {
        /**
         * The script names the cluster by the Host header, without its case, port number and final dot. The header itself stays,
         * because instances build redirects from it. With use_remote_address, Envoy adds X-Forwarded-For. Its default timeouts
         * would end a response after 15 s, and a silent one after 5 minutes.
         */
        private static final String LISTENER = """
                {"name": "gateway", "filter_chains": [{"filters": [{"name": "http", "typed_config": {
                  "@type": "TYPES.network.http_connection_manager.v3.HttpConnectionManager",
                  "stat_prefix": "gateway", "use_remote_address": true,
                  "http_protocol_options": {"accept_http_10": true},
                  "upgrade_configs": [{"upgrade_type": "websocket"}],
                  "route_config": {"request_headers_to_remove": ["x-rollcall-cluster"],
                    "virtual_hosts": [{"name": "all", "domains": ["*"], "request_body_buffer_limit": 16777216,
                      "routes": [{"match": {"prefix": "/"}, "route": ROUTE}]}]},
                  "http_filters": [
                    {"name": "lua", "typed_config": {"@type": "TYPES.http.lua.v3.Lua",
                      "default_source_code": {"inline_string": "function envoy_on_request(request)\\n\
                  local name = request:headers():get(':authority'):lower():gsub(':%d+$', ''):gsub('%.$', '')\\n\
                  request:headers():replace('x-rollcall-cluster', name)\\nend"}}},
                    {"name": "router", "typed_config": {"@type": "TYPES.http.router.v3.Router"}}]}}]}]}
                """.replace("TYPES", "type.googleapis.com/envoy.extensions.filters");

        private static final String HTTP2 = """
                {"envoy.extensions.upstreams.http.v3.HttpProtocolOptions": {
                  "@type": "type.googleapis.com/envoy.extensions.upstreams.http.v3.HttpProtocolOptions",
                  "explicit_http_config": {"http2_protocol_options": {}}}}""";
        private static final int MAX_BACKOFF_MS = 3_000;
        private static final int PING_MS = 10_000;
        private static final int MAX_RESPONSE_BYTES = 64 << 20;
        private static final Map<String, String> FIELDS =
                Map.of("cacert", "root_certs", "cert", "cert_chain", "key", "private_key");

        @Option(
                names = "--listen",
                paramLabel = "IP:PORT",
                description = "where Envoy accepts requests (default: ${DEFAULT-VALUE})")
        private String listen = "127.0.0.1:8000";

        @Option(
                names = "--admin",
                paramLabel = "IP:PORT",
                description = "where Envoy serves its state (default: nowhere)")
        private @Nullable String admin;

        @Option(
                names = "--service",
                paramLabel = "NAME,..",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                description =
                        "only these services or targets such as primary.db, web:grpc and web.service.west, as static clusters; NAME=http2 or NAME=grpc for those that need HTTP/2 (default: all services)")
        private List<String> services = new ArrayList<>();

        @Option(names = "--all-services", description = "lets other hosts reach every service through --listen")
        private boolean allServices;

        @Option(
                names = "--token",
                paramLabel = "TOKEN",
                description =
                        "for an agent on another host, with authentication; the file contains it (default: $ROLLCALL_TOKEN)")
        private @Nullable String token;

        @Override
        JsonObject bootstrap(List<StoreEndpoint> agents, Map<String, String> files) {
            refuseIf(listen.equals(admin), "--admin and --listen are both " + listen + ": use another port");
            if (agents.size() > 1) {
                report("Envoy uses one agent: " + agents.get(0));
            }
            JsonObject ads = JsonObject.of("api_type", "GRPC", "set_node_on_first_message_only", true)
                    .put("grpc_services", JsonArray.of(agent(agents.get(0), files)));
            JsonObject dynamic = JsonObject.of("ads_config", ads);
            JsonObject listener = JsonObject.of("name", "gateway", "address", address("--listen", listen))
                    .mergeIn(new JsonObject(LISTENER.replace("ROUTE", route().encode())));
            JsonObject fixed = JsonObject.of("listeners", JsonArray.of(listener));
            refuseIf(allServices && !services.isEmpty(), "use either --all-services or --service");
            if (services.isEmpty()) {
                refuseIf(
                        !allServices
                                && !HostAddress.isLoopback(
                                        Authority.parse(listen).host()),
                        "--listen " + listen + " lets other hosts reach every service:"
                                + " name the services with --service, or add --all-services");
                dynamic.put("cds_config", fromAgent());
            } else {
                fixed.put("clusters", clusters());
            }
            JsonObject bootstrap = JsonObject.of("dynamic_resources", dynamic, "static_resources", fixed);
            return admin == null
                    ? bootstrap
                    : bootstrap.put("admin", JsonObject.of("address", address("--admin", admin)));
        }

        @Override
        Resilience resilienceLevel() {
            boolean fast = resilience.isOn() && "Linux".equals(System.getProperty("os.name"));
            return fast ? Resilience.FAST : super.resilienceLevel();
        }

        private JsonObject route() {
            JsonObject route =
                    JsonObject.of("cluster_header", "x-rollcall-cluster", "timeout", "0s", "idle_timeout", "0s");
            return resilience.isOn() ? route.put("retry_policy", Resilience.envoyRetries()) : route;
        }

        /** With envoy_grpc the agent would be a cluster, which a request could name in its Host header. */
        private JsonObject agent(StoreEndpoint agent, Map<String, String> files) {
            JsonObject client = JsonObject.of("target_uri", agent.authority(), "stat_prefix", "xds");
            JsonObject arguments = new JsonObject();
            // Without pings, Envoy would never notice that the agent's host has lost power.
            new TreeMap<>(Map.of(
                            "grpc.keepalive_time_ms", PING_MS,
                            "grpc.http2.max_pings_without_data", 0,
                            "grpc.max_reconnect_backoff_ms", MAX_BACKOFF_MS,
                            "grpc.max_receive_message_length", MAX_RESPONSE_BYTES))
                    .forEach((name, value) -> arguments.put(name, JsonObject.of("int_value", value)));
            // The stream waits for a connection. If it failed instead, Envoy would pause for up to 30 s.
            arguments.put("grpc.service_config", JsonObject.of("string_value", """
                    {"methodConfig": [{"name": [{}], "waitForReady": true}]}"""));
            client.put("channel_args", JsonObject.of("args", arguments));
            if (agent.tls()) {
                JsonObject tls = new JsonObject();
                files.forEach((option, path) -> tls.put(FIELDS.get(option), JsonObject.of("filename", path)));
                client.put("channel_credentials", JsonObject.of("ssl_credentials", tls));
            }
            JsonObject service = JsonObject.of("google_grpc", client);
            if (token != null) {
                String bearer = "Bearer " + CredentialOptions.requireToken(token);
                service.put("initial_metadata", JsonArray.of(JsonObject.of("key", "authorization", "value", bearer)));
                report("the file contains a token: let only Envoy read it");
            }
            return service;
        }

        private static JsonObject fromAgent() {
            return JsonObject.of("ads", new JsonObject());
        }

        private JsonArray clusters() {
            List<String> names = new ArrayList<>();
            JsonArray clusters = new JsonArray();
            for (String service : services) {
                // The route looks for the host in lower case.
                String name = service.replaceFirst("=(http2|grpc)$", "").toLowerCase(Locale.ROOT);
                refuseIf(name.contains("?"), "--service takes no parameters: write primary.db or web.service.west");
                String advice = "use =http2, =grpc, or none for HTTP/1.1";
                refuseIf(name.contains("="), "--service " + service + " has an unknown protocol: " + advice);
                refuseIf(names.contains(name), "--service names " + name + " twice");
                names.add(Labels.requireName("--service", name));
                JsonObject cluster = JsonObject.of(
                        "name", name, "type", "EDS", "eds_cluster_config", JsonObject.of("eds_config", fromAgent()));
                boolean http2 = service.contains("=")
                        || Target.candidates(name).stream().map(Target::port).anyMatch(Target::namesHttp2);
                if (http2) {
                    cluster.put("typed_extension_protocol_options", new JsonObject(HTTP2));
                }
                clusters.add(cluster.mergeIn(resilienceLevel().envoyCluster(Resilience.STATIC_EJECTION_PERCENT)));
            }
            return clusters;
        }

        private JsonObject address(String option, String text) {
            try {
                Authority address = Authority.parse(text).requirePort();
                if (NetUtil.createByteArrayFromIpAddressString(address.host()) == null) {
                    throw new IllegalArgumentException("Envoy needs an IP address");
                }
                return JsonObject.of(
                        "socket_address", JsonObject.of("address", address.host(), "port_value", address.port()));
            } catch (IllegalArgumentException e) {
                throw usage(option + " '" + text + "' is not like 127.0.0.1:8000: " + e.getMessage());
            }
        }
    }
}
