package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import dev.rollcall.agent.cli.Commands;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A server that takes part in a comparison.
 *
 * @param name in tables
 * @param command the executable and the arguments before the flags
 */
record Product(String name, List<String> command) {
    private static final String ROLLCALL = "Rollcall";

    static Product etcd(Path program) {
        return new Product("etcd", List.of(executable(program, "--etcd")));
    }

    static Product consul(Path program) {
        return new Product("Consul", List.of(executable(program, "--consul"), "agent"));
    }

    static Product envoy(Path program) {
        return new Product(
                "Envoy", List.of(executable(program, "--envoy"), "--concurrency", "1", "--disable-hot-restart"));
    }

    static Product rollcall(Path launcher) {
        return new Product(ROLLCALL, List.of(executable(launcher, "--rollcall"), "agent"));
    }

    static String executable(Path program, String option) {
        if (!Files.isRegularFile(program) || !Files.isExecutable(program)) {
            throw new CommandException(option + ": " + program + " is not an executable file");
        }
        return program.toAbsolutePath().toString();
    }

    @Override
    public String toString() {
        return name;
    }

    boolean isRollcall() {
        return name.equals(ROLLCALL);
    }

    /** The same product with flags for all its members. */
    Product with(List<String> flags) {
        return new Product(name, command(flags));
    }

    /** The command with flags. */
    List<String> command(List<String> flags) {
        return Stream.concat(command.stream(), flags.stream()).toList();
    }

    /** The command that starts a member. Its flags mean the same to both products, and only say where the member is. */
    List<String> command(String member, Path directory, String clientUrl, String peerUrl, String initialCluster) {
        return command(List.of(
                "--name=" + member,
                "--data-dir=" + directory,
                "--listen-client-urls=" + clientUrl,
                "--advertise-client-urls=" + clientUrl,
                "--listen-peer-urls=" + peerUrl,
                "--initial-advertise-peer-urls=" + peerUrl,
                "--initial-cluster=" + initialCluster,
                "--initial-cluster-state=new"));
    }

    /** The first line that {@code --version} prints. */
    String version() throws InterruptedException {
        String output = ServerProcess.outputOf(name, command.get(0), "--version");
        return output.lines().findFirst().orElse("unknown version");
    }

    /** Runs a command of Rollcall in this process, and returns what it prints. */
    static String output(List<String> line) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        if (Commands.run(line, Map.of(), new PrintStream(output, true, StandardCharsets.UTF_8), System.err) != 0) {
            throw new CommandException("rollcall " + line.get(0) + " has failed");
        }
        return output.toString(StandardCharsets.UTF_8).strip();
    }
}
