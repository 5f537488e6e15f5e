package dev.rollcall.agent.testing.it;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.testing.it.Callers.Who;
import dev.rollcall.agent.transport.tls.CertificateAuthority;
import dev.rollcall.agent.transport.tls.Pem;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.client.fixture.FreePorts;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.PublicKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** A voter that {@code --init} has founded, and the hosts and operators that it invites. All agents listen at {@link Callers#REMOTE} too. */
public final class FoundedCluster implements AutoCloseable {
    private static final String VOTER = "n1";

    private final Path directory;
    private final Path keys;
    private final Callers callers;
    private final int port = FreePorts.next();
    private final List<AgentProcess> agents = new ArrayList<>();

    /** Returns when the voter has its key. */
    public FoundedCluster(Path directory) throws IOException {
        this.directory = directory;
        this.keys = Files.createDirectory(directory.resolve("keys"));
        this.callers = new Callers(keys);
        start(VOTER, port, "--init", "--listen-peer-urls=https://127.0.0.1:" + FreePorts.next());
        Files.copy(identity(VOTER).resolve("ca.crt"), keys.resolve("ca.crt"));
    }

    /** Returns the client port of the voter. */
    public int port() {
        return port;
    }

    /** Returns the callers that verify the voter. */
    public Callers callers() {
        return callers;
    }

    /** Returns callers that verify nothing, because the certificate of a client agent has only the loopback addresses. */
    public Callers callersOfSidecars() {
        return new Callers(keys, TlsSettings.Verification.NONE);
    }

    /** Starts a client agent that may register these services, and returns its port. */
    public int join(String name, String services) {
        int own = FreePorts.next();
        start(name, own, "--join=" + ok("invite", "--services=" + services));
        return own;
    }

    private void start(String name, int clientPort, String... flags) {
        AgentProcess agent = new AgentProcess(name, directory, List.of(flags))
                .withArguments("--name=" + name, "--data-dir=" + directory.resolve(name))
                .withArguments(callers.listenUrls(clientPort), "--drain-delay=0s");
        agents.add(agent);
        agent.start();
        try {
            agent.await("is ready", () -> agent.log().contains("ready to serve"));
        } catch (AssertionError notReady) {
            close();
            throw notReady;
        }
    }

    private Path identity(String agent) {
        return directory.resolve(agent).resolve("identity");
    }

    /** Returns a caller on another host with the key of an agent. */
    public Who keyOf(String agent) throws IOException {
        return withKey(agent, identity(agent));
    }

    /** Logs an operator in, and returns a caller on another host with its key. */
    public Who logIn(String operator) throws IOException {
        Path config = directory.resolve("config-" + operator);
        ok(Map.of("XDG_CONFIG_HOME", config.toString()), "login", ok("invite", "--operator=" + operator));
        return withKey(operator, config.resolve("rollcall/contexts/default"));
    }

    private Who withKey(String name, Path identity) throws IOException {
        return withKey(
                name, Files.readString(identity.resolve("own.crt")), Files.readString(identity.resolve("own.key")));
    }

    /** Returns a caller on another host whose certificate names a user, and is signed only by its own key. */
    public Who selfSigned(String user) throws IOException {
        CertificateAuthority.Validity day = CertificateAuthority.Validity.of(Duration.ofDays(1));
        CertificateAuthority own = CertificateAuthority.create(user, day);
        PublicKey key = Pem.publicKey(own.pem().certificate().getBytes(UTF_8));
        return withKey(
                "self-signed",
                own.certify(key, user, CertificateAuthority.Use.CLIENT, List.of(), day),
                own.pem().key());
    }

    private Who withKey(String name, String certificate, String key) throws IOException {
        Files.writeString(keys.resolve(name + ".crt"), certificate);
        Files.writeString(keys.resolve(name + ".key"), key);
        return new Who(Callers.REMOTE, name, "");
    }

    /** Runs a command that has to succeed with the key of the voter, and returns its standard output. */
    public String ok(String... words) {
        return ok(
                Map.of(
                        "ROLLCALL_DATA_DIR",
                        directory.resolve(VOTER).toString(),
                        "XDG_CONFIG_HOME",
                        directory.toString()),
                words);
    }

    private static String ok(Map<String, String> environment, String... words) {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        ByteArrayOutputStream err = new ByteArrayOutputStream();
        int exit = TestCommands.run(
                List.of(words), environment, new PrintStream(out, true, UTF_8), new PrintStream(err, true, UTF_8));
        assertEquals(0, exit, () -> words[0] + ": " + err.toString(UTF_8));
        return out.toString(UTF_8).strip();
    }

    public String logs() {
        return agents.stream().map(AgentProcess::log).collect(Collectors.joining());
    }

    @Override
    public void close() {
        agents.forEach(AgentProcess::close);
    }
}
