package dev.rollcall.agent.testing.it.trust;

import static org.junit.jupiter.api.Assertions.assertNotEquals;

import com.google.protobuf.Message;
import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.NativeErrors;
import dev.rollcall.agent.transport.call.EtcdMethod;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A host of a {@link Lan}, with at most one agent. Programs on it use the default ports and directories. */
public final class LanHost {
    private static final String LOCAL = "http://127.0.0.1:2379";

    private final String name;
    private final Path home;
    private final Program namespaces;
    private final Map<String, String> variables = new TreeMap<>();
    private String address;
    private Path jar = AgentProcess.currentJar();
    private List<String> flags = List.of();
    private AgentProcess agent;

    LanHost(String name, String address, Path home, Program namespaces) {
        this.name = name;
        this.address = address;
        this.home = home;
        this.namespaces = namespaces;
        this.agent = new AgentProcess(name, home, flags);
        variables.put("HOME", home.toString());
        variables.put("XDG_STATE_HOME", home.resolve("state").toString());
        variables.put("XDG_CONFIG_HOME", home.resolve("config").toString());
    }

    static List<String> concat(List<String> first, String... more) {
        return Stream.concat(first.stream(), Stream.of(more)).toList();
    }

    public String name() {
        return name;
    }

    public String address() {
        return address;
    }

    public Path home() {
        return home;
    }

    /** The default data directory of an agent with an identity. */
    public Path data() {
        return home.resolve("state/rollcall/default.rollcall");
    }

    /** A file of the agent's identity. */
    public Path identity(String file) {
        return data().resolve("identity").resolve(file);
    }

    public AgentProcess agent() {
        return agent;
    }

    /** Uses another build from now on. */
    public void setJar(Path build) {
        jar = build;
    }

    public void setAddress(String next) throws IOException, InterruptedException {
        run("sh", "-ec", "ip addr flush dev eth0; ip addr add " + next + "/24 dev eth0");
        address = next;
    }

    /** Shifts the clock of the programs that start from now on, by an offset such as {@code +1d}. */
    public void setClock(String offset) throws IOException, InterruptedException {
        Program.assume("faketime");
        variables.put(
                "LD_PRELOAD",
                Program.run(0, List.of("faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD"))
                        .strip());
        variables.put("FAKETIME", offset);
        variables.put("FAKETIME_DONT_FAKE_MONOTONIC", "1");
        variables.put("FAKETIME_FORCE_MONOTONIC_FIX", "0");
    }

    /** Returns the command line that runs a program on this host, in its home directory. */
    public List<String> line(String... program) {
        List<String> line = new ArrayList<>(List.of(
                "nsenter", "--target=" + namespaces.pid(), "--user", "--net", "--uts", "--preserve-credentials"));
        line.addAll(List.of("env", "--chdir=" + home, "--unset=HOSTNAME"));
        variables.forEach((variable, value) -> line.add(variable + "=" + value));
        return concat(line, program);
    }

    public LanHost start(String... words) {
        return start(List.of(words));
    }

    /** Starts the agent, after it has stopped a running one in order. */
    public LanHost start(List<String> words) {
        stop();
        flags = words;
        agent = new AgentProcess(name, home, words).under(line(), Map.of());
        agent.setJar(jar);
        agent.start();
        return this;
    }

    /** Starts the agent with the flags of its last start. */
    public LanHost restart() {
        return start(flags);
    }

    public void stop() {
        if (agent.alive()) {
            agent.terminate();
        }
    }

    /** Starts an agent that has to fail, and returns what it has printed. */
    public String refusal(String... words) {
        int before = agent.log().length();
        assertNotEquals(0, start(words).agent.awaitExit(), agent::log);
        return agent.log().substring(before);
    }

    public LanHost awaitReady() {
        await("is ready", () -> get("/readyz").startsWith("ok"));
        return this;
    }

    public void await(String what, Callable<Boolean> condition) {
        agent.await(what, condition);
    }

    public void awaitLog(String text) {
        await("logs '" + text + "'", () -> agent.log().contains(text));
    }

    /** Runs a program that has to succeed, and returns its output. */
    public String run(String... program) throws IOException, InterruptedException {
        AgentProcess.Result result = attempt(program);
        if (result.exitCode() != 0) {
            // An exception, unlike an assertion, lets a wait continue.
            throw new IOException(List.of(program) + " on " + name + ": " + result);
        }
        return result.output();
    }

    public AgentProcess.Result attempt(String... program) throws IOException, InterruptedException {
        List<String> line = line(program);
        Process process = new ProcessBuilder(line).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        NativeErrors.scan(line, output);
        return new AgentProcess.Result(process.waitFor(), output);
    }

    /** Returns the words that run a command of Rollcall. */
    public String[] command(String... words) {
        return concat(AgentProcess.rollcall(jar), words).toArray(String[]::new);
    }

    /** Runs a command that has to succeed. */
    public String rollcall(String... words) throws IOException, InterruptedException {
        return run(command(words));
    }

    /** Runs a command that has to fail, and returns its output. */
    public String failure(String... words) throws IOException, InterruptedException {
        AgentProcess.Result result = attempt(command(words));
        assertNotEquals(0, result.exitCode(), result::output);
        return result.output();
    }

    /** Returns the output of {@code doctor}, with or without findings. */
    public String doctor() throws IOException, InterruptedException {
        return attempt(command("doctor")).output();
    }

    public String invite(String... options) throws IOException, InterruptedException {
        return rollcall(concat(List.of("invite"), options).toArray(String[]::new))
                .strip();
    }

    /** Returns the objects of a list in the JSON of a command. */
    public List<JsonObject> list(String command, String field) throws IOException, InterruptedException {
        return objects(rollcall(command, "--json"), field);
    }

    private static List<JsonObject> objects(String json, String field) {
        return new JsonObject(json)
                .getJsonArray(field).stream().map(JsonObject.class::cast).toList();
    }

    /** Returns the identities that {@code agents} shows, by name. */
    public Map<String, JsonObject> identities() throws IOException, InterruptedException {
        return list("agents", "agents").stream()
                .filter(each -> each.containsKey("identity"))
                .collect(Collectors.toMap(each -> each.getString("id"), each -> each.getJsonObject("identity")));
    }

    /** Returns the names of the members that vote. */
    public Set<String> voters() throws IOException, InterruptedException {
        return objects(post("/v3/cluster/member/list", "{}"), "members").stream()
                .filter(member -> !member.getBoolean("isLearner", false))
                .map(member -> member.getString("name"))
                .collect(Collectors.toSet());
    }

    /** Returns the addresses of a service, as the agent of this host lists them. */
    public Set<String> addresses(String service) throws IOException, InterruptedException {
        return objects(get("/v1/services/" + service), "endpoints").stream()
                .map(endpoint -> endpoint.getString("address"))
                .collect(Collectors.toSet());
    }

    /** Registers an instance as a program on this host, and returns the status of the response. */
    public int register(String service) throws IOException, InterruptedException {
        return status(
                LOCAL + "/v1/services/" + service + "/instances/added-" + name, "-X", "PUT", "-d", "{\"port\":8081}");
    }

    /** Returns the status of a response; 0 if there is none. */
    public int status(String url, String... options) throws IOException, InterruptedException {
        List<String> curl = List.of("curl", "-s", "-m", "30", "-o", "/dev/null", "-w", "%{http_code}", url);
        return Integer.parseInt(
                attempt(concat(curl, options).toArray(String[]::new)).output());
    }

    /** Connects to the peer port of a voter, and waits until that has refused the certificate with this name. */
    public void awaitRefusalAsPeer(LanHost voter, String commonName, String... keyOptions) {
        String refusal =
                "rejected connection on peer endpoint from %s:\\d+: the key of CN=%s\\b.* is not that of a voter";
        Pattern line = Pattern.compile(refusal.formatted(address, commonName));
        // If curl offers HTTP, the TLS of the JDK ends the handshake before the voter sees the key.
        String[] options = concat(List.of("--no-alpn"), keyOptions).toArray(String[]::new);
        // A revoked key counts there until the next renewal of that voter.
        voter.await("refuses " + commonName, () -> {
            status("https://" + voter.address + ":2380", options);
            return line.matcher(voter.agent.log()).find();
        });
    }

    /** Makes a gRPC call with curl, and returns the headers and the body of its response. */
    public String grpc(LanHost server, EtcdMethod method, Message request, String... options)
            throws IOException, InterruptedException {
        byte[] bytes = request.toByteArray();
        Files.write(
                home.resolve("frame"),
                ByteBuffer.allocate(5 + bytes.length)
                        .put((byte) 0)
                        .putInt(bytes.length)
                        .put(bytes)
                        .array());
        String url = "https://" + server.address + ":2379" + method.path();
        List<String> curl = List.of(
                "curl", "-si", "--http2", "-H", "Content-Type: application/grpc", "--data-binary", "@frame", url);
        return run(concat(curl, options).toArray(String[]::new)).replace("%20", " ");
    }

    /** The options with which curl presents the key of this host's agent. */
    public String[] keyOptions() {
        return new String[] {"-k", "--cert", "" + identity("own.crt"), "--key", "" + identity("own.key")};
    }

    public String get(String path) throws IOException, InterruptedException {
        return run("curl", "-sS", "--fail-with-body", "-m", "30", LOCAL + path);
    }

    public String post(String path, String body) throws IOException, InterruptedException {
        return run("curl", "-sS", "--fail-with-body", "-m", "30", "-d", body, LOCAL + path);
    }

    /** Reads a key through the agent of this host, which needs its connection to a voter and a quorum. */
    public String readStore() throws IOException, InterruptedException {
        String key = Base64.getEncoder().encodeToString("rollcall/instances/web/x".getBytes(StandardCharsets.UTF_8));
        return post("/v3/kv/range", "{\"key\":\"" + key + "\"}");
    }

    public X509Certificate certificate() throws IOException, CertificateException {
        try (InputStream file = Files.newInputStream(identity("own.crt"))) {
            return (X509Certificate) CertificateFactory.getInstance("X.509").generateCertificate(file);
        }
    }

    void close() {
        agent.close();
        namespaces.close();
    }
}
