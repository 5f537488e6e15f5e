package dev.rollcall.agent.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.rollcall.registry.fixture.Await;
import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A voter of any build, which takes the steps that {@code accepted/steps.txt} describes. */
final class InputProbe implements AutoCloseable {
    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Path jar;
    private final Path directory;
    private final JarCommands commands;
    private final AgentProcess voter;
    private final String self;
    private final int freePort = TestCluster.ports(1).get(0);
    private int number;

    record Outcome(boolean succeeded, String output) {}

    InputProbe(Path jar, Path directory) throws IOException, ClassNotFoundException {
        this.jar = jar;
        this.directory = directory;
        commands = new JarCommands(jar);
        voter = AgentProcess.singleVoter("voter", directory);
        self = "127.0.0.1:" + voter.clientPort();
        Path password = Files.writeString(directory.resolve("password"), StoredData.PASSWORD);
        // A release without users ignores the variables, but would refuse the flags.
        voter.under(
                        List.of(),
                        Map.of("ROLLCALL_AGENT_USER", "root", "ROLLCALL_AGENT_PASSWORD_FILE", password.toString()))
                .withArguments(
                        "--service=web",
                        "--service-id=voter",
                        "--service-zone=z",
                        "--drain-delay=0s",
                        "--service-address=127.0.0.1",
                        "--service-port=" + voter.clientPort(),
                        "--ttl=300s",
                        "--check=tcp://" + self,
                        "--check-fall=100")
                .setJar(jar);
        voter.start();
    }

    /** Returns the outcome of each step. */
    Map<String, Outcome> takeAll(List<String> steps) throws Exception {
        take("AWAIT /v1/services/web passing");
        Map<String, Outcome> outcomes = new LinkedHashMap<>();
        for (String step : steps) {
            outcomes.put(step, take(step));
        }
        return outcomes;
    }

    Outcome take(String step) throws Exception {
        return run(step.replace("$SELF", self)
                .replace("$PORT", String.valueOf(voter.clientPort()))
                .replace("$FREE", String.valueOf(freePort))
                .replace("$FILE", "$DIR/file.yaml")
                .replace("$N", String.valueOf(++number))
                .replace("$DIR", directory.toString()));
    }

    String log() {
        return voter.log();
    }

    private Outcome run(String step) throws Exception {
        String[] words = step.split(" ", 3);
        return switch (words[0]) {
            case "RUN" -> {
                JarCommands.Result result = commands.run(step.substring("RUN ".length()));
                yield new Outcome(result.exit() == 0, result.output());
            }
            case "ENV" -> runProcess(words[1].split("=", 2), words[2]);
            case "FILE" -> {
                String[] parts = step.substring("FILE ".length()).split(" <- ", 2);
                Files.writeString(directory.resolve("file.yaml"), parts[0].translateEscapes());
                yield run(parts[1]);
            }
            case "SHOWS" -> {
                String body = run("GET " + words[1]).output();
                yield new Outcome(
                        words[2].startsWith("!") ? !body.contains(words[2].substring(1)) : body.contains(words[2]),
                        body);
            }
            case "AWAIT" -> {
                Await.until(
                        step, () -> run("SHOWS " + words[1] + " " + words[2]).succeeded());
                yield new Outcome(true, "");
            }
            case "WITH" -> send(AgentProbe.request("http://" + self, words[2]).headers(words[1].split(":", 2)));
            default -> send(AgentProbe.request("http://" + self, step));
        };
    }

    private Outcome send(HttpRequest.Builder request) throws IOException, InterruptedException {
        HttpResponse<String> response = http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        return new Outcome(response.statusCode() / 100 == 2, response.statusCode() + " " + response.body());
    }

    private Outcome runProcess(String[] variable, String arguments) throws IOException, InterruptedException {
        List<String> line = new ArrayList<>(AgentProcess.rollcall(jar));
        line.addAll(List.of(arguments.split(" ", -1)));
        ProcessBuilder builder = new ProcessBuilder(line).redirectErrorStream(true);
        builder.environment().put(variable[0], variable[1]);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        NativeErrors.scan(line, output);
        return new Outcome(process.waitFor() == 0, output);
    }

    @Override
    public void close() {
        voter.close();
    }
}
