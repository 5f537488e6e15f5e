package dev.rollcall.agent.testing.releases;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Starts a voter and a client agent of a build, sends each the steps of {@code requests.txt}, and reads their metrics. */
final class AgentProbe {
    private static final Pattern LABEL = Pattern.compile("(\\w+)=\"");
    private static final Pattern ID = Pattern.compile("\"(?:ID|key)\": ?\"([^\"]+)\"");

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final JarCommands commands;
    private final Path directory;

    /** For each route, command, log or metric: its JSON fields or labels. */
    private final Map<String, Set<String>> found = new TreeMap<>();

    private AgentProbe(JarCommands commands, Path directory) {
        this.commands = commands;
        this.directory = directory;
    }

    static Map<String, Set<String>> probe(Path jar, JarCommands commands, Path directory, List<String> steps)
            throws Exception {
        List<String> urls = TestCluster.ports(3).stream()
                .map(port -> "http://127.0.0.1:" + port)
                .toList();
        AgentProbe probe = new AgentProbe(commands, directory);
        try (AgentProcess voter = probe.agent(
                        "voter",
                        urls.get(0),
                        "--listen-peer-urls=" + urls.get(2),
                        "--initial-advertise-peer-urls=" + urls.get(2));
                AgentProcess client = probe.agent("client", urls.get(1), "--join=" + urls.get(0))) {
            for (AgentProcess agent : List.of(voter, client)) {
                agent.setJar(jar);
                agent.start();
            }
            for (String url : urls.subList(0, 2)) {
                Await.until(url + " lists both instances", () -> {
                    String body = probe.send(url, "GET /v1/services/web").body();
                    return new JsonObject(body).getJsonArray("endpoints").size() == 2;
                });
            }
            probe.run("voter", urls.get(0), steps);
            probe.run("client", urls.get(1), steps);
            voter.log().lines().filter(line -> line.startsWith("{")).limit(1).forEach(line -> probe.add("log", line));
        }
        return probe.found;
    }

    private AgentProcess agent(String name, String url, String... flags) {
        Stream<String> common = Stream.of(
                "--name=" + name,
                "--data-dir=" + directory.resolve(name),
                "--listen-client-urls=" + url,
                "--log-format=json",
                "--drain-delay=0",
                "--service=web",
                "--service-id=" + name,
                "--service-address=127.0.0.1",
                "--service-port=" + URI.create(url).getPort(),
                "--service-tag=t",
                "--service-meta=k=v",
                "--service-zone=z",
                "--ttl=300s",
                "--check=" + url.replace("http", "tcp"),
                "--check-interval=200ms",
                "--check-fall=100");
        return new AgentProcess(
                name, directory, Stream.concat(common, Stream.of(flags)).toList());
    }

    private void run(String role, String url, List<String> steps) throws Exception {
        String id = "none";
        for (String step : steps) {
            String text = step.replace("$ROLE", role).replace("$ID", id).replace("$DIR", directory.toString());
            String[] words = step.split(" ", 3);
            if (words[0].equals("RUN")) {
                JarCommands.Result result =
                        commands.standardOutput(text.substring(4).replace("$URL", url));
                // doctor exits with 1 after a report of problems.
                if (result.exit() == 0 || result.output().startsWith("[{")) {
                    add(role + " " + step, result.output());
                }
            } else if (words[0].equals("RECORD")) {
                String value = commands.run("kv get " + text.substring(7) + " --endpoints " + url)
                        .output();
                add(role + " " + step, value.substring(value.indexOf('\n') + 1));
            } else if (words[0].equals("EVENTS") || words[0].equals("LINES")) {
                stream(role + " " + words[0] + " " + words[1], url, text);
            } else if (words[0].equals("AWAIT")) {
                Await.until(step, () -> {
                    HttpResponse<String> response = send(url, "GET " + text.split(" ", 3)[1]);
                    return response.statusCode() == 404 || response.body().contains(text.split(" ", 3)[2]);
                });
            } else {
                HttpResponse<String> response = send(url, text);
                // A 404 of the router cannot be told from that of a route.
                if (response.statusCode() != 404) {
                    add(role + " " + words[0] + " " + words[1] + " " + response.statusCode(), response.body());
                }
                Matcher created = ID.matcher(response.body());
                if (words[1].matches(".*/(session/create|lock/lock)") && created.find()) {
                    id = created.group(1);
                }
            }
        }
        // The metrics of pauses exist only after a garbage collection.
        send(url, "GET /metrics")
                .body()
                .lines()
                .filter(line -> !line.startsWith("#") && !line.startsWith("jvm_gc_pause"))
                .forEach(line -> {
                    Set<String> labels = found.computeIfAbsent(
                            role + " metric " + line.split("[{ ]", 2)[0], name -> new TreeSet<>());
                    LABEL.matcher(line).results().forEach(label -> labels.add(label.group(1)));
                });
    }

    /** Reads the first message of a stream, and the SSE fields before it. */
    private void stream(String name, String url, String step) throws Exception {
        boolean events = step.startsWith("EVENTS");
        HttpRequest.Builder request = request(url, step.replaceFirst("^\\w+", events ? "GET" : "POST"));
        HttpResponse<Stream<String>> response = http.send(
                request.header("Accept", events ? "text/event-stream" : "*/*").build(),
                HttpResponse.BodyHandlers.ofLines());
        try (Stream<String> lines = response.body()) {
            if (response.statusCode() == 200) {
                Set<String> types = new TreeSet<>();
                String first = CompletableFuture.supplyAsync(() -> lines.filter(line -> {
                                    if (line.startsWith("event:")) {
                                        types.add(line.replace(" ", ""));
                                    }
                                    return line.contains("{");
                                })
                                .findFirst()
                                .orElseThrow())
                        .get(60, TimeUnit.SECONDS);
                add(name, first.substring(first.indexOf('{'))).addAll(types);
            }
        }
    }

    private HttpResponse<String> send(String url, String step) throws IOException, InterruptedException {
        return http.send(request(url, step).build(), HttpResponse.BodyHandlers.ofString());
    }

    static HttpRequest.Builder request(String url, String step) {
        String[] words = step.split(" ", 3);
        HttpRequest.Builder request = HttpRequest.newBuilder(URI.create(url + words[1]));
        if (words[1].startsWith("/eureka/")) {
            request.header("Accept", "application/json");
        }
        return request.timeout(Duration.ofSeconds(60))
                .method(words[0], HttpRequest.BodyPublishers.ofString(words.length > 2 ? words[2] : ""));
    }

    private Set<String> add(String name, String body) {
        Set<String> fields = found.computeIfAbsent(name, key -> new TreeSet<>());
        try {
            addFields("", Json.decodeValue(body), fields);
        } catch (DecodeException notJson) {
            // Plain text has no fields.
        }
        return fields;
    }

    private static void addFields(String path, Object value, Set<String> fields) {
        if (value instanceof JsonObject object) {
            for (String name : object.fieldNames()) {
                fields.add(path + "." + name.replace(' ', '_'));
                addFields(path + "." + name.replace(' ', '_'), object.getValue(name), fields);
            }
        } else if (value instanceof JsonArray array) {
            array.forEach(element -> addFields(path + "[]", element, fields));
        }
    }
}
