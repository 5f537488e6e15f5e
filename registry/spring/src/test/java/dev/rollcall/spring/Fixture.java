package dev.rollcall.spring;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import dev.rollcall.agent.testing.it.AgentMonitor;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.io.DefaultResourceLoader;
import org.springframework.retry.support.RetryTemplate;

/** An agent process, with the Spring applications and plain HTTP servers of a test. */
final class Fixture {
    /** Optional libraries. An application gets the auto-configurations only of those that it names. */
    enum Library {
        ACTUATOR(".*\\.(actuate|health|micrometer)\\..*"),
        WEBFLUX_GATEWAY(".*\\.gateway\\.(?!server\\.mvc).*"),
        MVC_GATEWAY(".*\\.gateway\\.server\\.mvc\\..*"),
        SPRING_RETRY(""),
        /** Rejects a class path with both gateways. */
        CLASS_PATH_WARNING(".*ClassPathWarning.*");

        private final String classes;

        Library(String classes) {
            this.classes = classes;
        }
    }

    @EnableAutoConfiguration
    static class Application {}

    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final AgentProcess agent;
    private final List<Runnable> cleanUp = new ArrayList<>();

    Fixture(Path directory) {
        agent = AgentProcess.singleVoter("n1", directory);
    }

    void startAgent() {
        agent.start();
        new AgentMonitor(agent.clientPort()).awaitReady();
    }

    /** Starts an application with a servlet container on a free port, unless the properties say otherwise. */
    ConfigurableApplicationContext run(Class<?> configuration, Set<Library> libraries, String... properties) {
        List<String> excluded = ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
                .filter(name -> Stream.of(Library.values())
                        .anyMatch(library -> !libraries.contains(library) && name.matches(library.classes)))
                .toList();
        ConfigurableApplicationContext context = new SpringApplicationBuilder(configuration, Application.class)
                .resourceLoader(new DefaultResourceLoader(
                        libraries.contains(Library.SPRING_RETRY)
                                ? Fixture.class.getClassLoader()
                                : new FilteredClassLoader(RetryTemplate.class)))
                .properties(
                        "server.port=0",
                        "spring.main.banner-mode=off",
                        "logging.level.root=error",
                        "spring.autoconfigure.exclude=" + String.join(",", excluded),
                        "rollcall.agents=127.0.0.1:" + agent.clientPort(),
                        "rollcall.first-list-timeout=60s",
                        "rollcall.registration.drain-delay=0s")
                .properties(properties)
                .run();
        cleanUp.add(context::close);
        return context;
    }

    ConfigurableApplicationContext run(String... properties) {
        return run(Application.class, Set.of(), properties);
    }

    /** Starts a server that responds with the status and the text, and returns its port. */
    int serve(int status, String text) throws IOException {
        return serve(exchange -> {
            try (exchange) {
                exchange.getResponseHeaders().add("Connection", "close");
                exchange.sendResponseHeaders(status, text.length());
                exchange.getResponseBody().write(text.getBytes(StandardCharsets.UTF_8));
            }
        });
    }

    int serve(HttpHandler handler) throws IOException {
        HttpServer server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext("/", handler);
        server.start();
        cleanUp.add(() -> server.stop(0));
        return server.getAddress().getPort();
    }

    /** Registers a server that responds with its ID, and waits until it gets traffic. The fields are JSON with single quotes. */
    void backend(String service, String id, String fields) throws Exception {
        String port = "'port':" + serve(200, id);
        change("PUT", service + "/instances/" + id, "{" + port + "," + fields + "}");
        awaitListed(service, port);
    }

    /** Consul's API takes any name. */
    void registerByConsul(String name, int port) throws Exception {
        assertEquals(
                200,
                send(
                                "PUT",
                                agent.clientPort(),
                                "/v1/agent/service/register",
                                "{\"Name\":\"" + name + "\",\"Port\":" + port + "}")
                        .statusCode());
    }

    void link(String site, Fixture other) throws Exception {
        AgentProcess.Result result = AgentProcess.command(
                AgentProcess.currentJar(),
                "site",
                "add",
                site,
                "--join=127.0.0.1:" + other.agent.clientPort(),
                "--endpoints=127.0.0.1:" + agent.clientPort());
        assertEquals(0, result.exitCode(), result.output());
    }

    void change(String method, String path, String json) throws Exception {
        HttpResponse<String> response =
                send(method, agent.clientPort(), "/v1/services/" + path, json.replace('\'', '"'));
        assertEquals(2, response.statusCode() / 100, response.body());
    }

    /** Waits until the agent's response for a target contains the JSON. */
    void awaitListed(String target, String json) throws Exception {
        Await.until(target + " has " + json, () -> lookUp(target).contains(json));
    }

    String lookUp(String target) throws Exception {
        return get(agent.clientPort(), "/v1/services/" + target).body().replace('"', '\'');
    }

    static int port(ApplicationContext context) {
        return context.getEnvironment().getRequiredProperty("local.server.port", Integer.class);
    }

    static HttpResponse<String> get(int port, String path) throws Exception {
        return send("GET", port, path, "");
    }

    static HttpResponse<String> send(String method, int port, String path, String body) throws Exception {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port + path))
                .timeout(Duration.ofMinutes(1))
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    }

    void stopApplications() {
        cleanUp.forEach(Runnable::run);
        cleanUp.clear();
    }

    void stop() {
        stopApplications();
        agent.close();
    }
}
