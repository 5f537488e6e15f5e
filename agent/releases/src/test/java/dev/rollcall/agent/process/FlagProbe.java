package dev.rollcall.agent.process;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Finds the flags and variables that a build accepts. A line is {@code flag CONTEXT --name=value} or {@code variable CONTEXT
 * NAME=value}; the context names other flags that the setting needs.
 */
final class FlagProbe {
    private static final String SERVICE = "--service=s --service-port=1";
    private static final String TLS = "--certs-dir=DIR/certs --listen-client-urls=https://localhost:1"
            + " --initial-advertise-peer-urls=https://localhost:2 --client-cert-file=DIR/certs/server.crt"
            + " --client-key-file=DIR/certs/server.key --peer-client-cert-file=DIR/certs/server.crt"
            + " --peer-client-key-file=DIR/certs/server.key";
    private static final Map<String, String> CONTEXTS = new TreeMap<>(Map.of(
            "alone", "",
            "backup", "--backup-dir=DIR/backups",
            "client", "--join=localhost:1",
            "discovery", "--discovery-endpoints=localhost:1 --discovery-token=t",
            "login", "--agent-user=u --agent-password-file=DIR/empty --read-user=u --read-password-file=DIR/empty",
            "port",
                    "--listen-client-urls=https://localhost:1 --listen-peer-urls=https://localhost:2 --auto-tls --peer-auto-tls",
            "service", SERVICE,
            "service-check", SERVICE + " --check=https://localhost:1/",
            "tls", TLS,
            "tls-client", "--certs-dir=DIR/certs --join=https://localhost:1"));

    /** Tried in this order. A flag that is refused whatever it requests is accepted with one of the last ones at most. */
    private static final List<String> VALUES = List.of(("true 7 700 70000 7s http://localhost:7 localhost:7 127.0.0.1:7"
                    + " default=http://localhost:2380 k=v k:v DIR/empty DIR/certs DIR/certs/ca.crt DIR/certs/server.crt"
                    + " DIR/certs/server.key DIR/certs/peer.crt DIR/certs/peer.key 204 revision existing json debug client voter"
                    + " TLS1.3 TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256 off false simple TLS1.2 300 10 exit none weight")
            .split(" ", -1));

    private final JarCommands build;
    private final Path directory;

    FlagProbe(JarCommands build, Path directory) throws IOException, ReflectiveOperationException {
        this.build = build;
        this.directory = directory;
        Files.writeString(directory.resolve("empty"), "\n");
        build.run("certs init --hosts localhost --directory " + directory.resolve("certs"));
    }

    /** For each flag and variable, the first context and value with which it is accepted. */
    Set<String> record() throws ReflectiveOperationException {
        Set<String> lines = new TreeSet<>();
        for (String flag : build.flagNames()) {
            String name = flag.substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
            String app = name.replaceFirst("^SERVICE$", "NAME").replaceFirst("^SERVICE_", "");
            addFirst(lines, "flag", flag, VALUES, CONTEXTS.keySet());
            addFirst(lines, "flag", flag, VALUES, Set.of("client"));
            addFirst(lines, "flag", flag, List.of(""), Set.of("alone"));
            for (String variable :
                    List.of("ROLLCALL_" + name, "ETCD_" + name, "ROLLCALL_APP_" + (app.equals("TAG") ? "TAGS" : app))) {
                addFirst(lines, "variable", variable, VALUES, CONTEXTS.keySet());
            }
        }
        return lines;
    }

    private void addFirst(Set<String> lines, String kind, String name, List<String> values, Set<String> contexts)
            throws ReflectiveOperationException {
        // Most of the candidate variables do not exist, and no value of theirs has an effect.
        if (kind.equals("variable")
                && run("alone", "", Map.of(name, "7")).equals(run("alone", "", Map.of()))
                && run("alone", "", Map.of(name, "x")).equals(run("alone", "", Map.of()))) {
            return;
        }
        if (kind.equals("variable")
                && run("alone", "", Map.of(name, "7")).output().contains(name + " is unknown")) {
            return;
        }
        for (String value : values.size() == 1 ? values : withTypicalValue(name, values)) {
            for (String context : contexts) {
                String line = kind + " " + context + " " + name + "=" + value;
                if (problem(line).isEmpty()) {
                    lines.add(line);
                    return;
                }
            }
        }
    }

    /** A release that ignores a flag accepts any text. Later builds only have to accept a well-formed value. */
    private static List<String> withTypicalValue(String name, List<String> values) {
        List<String> all = new ArrayList<>(values);
        if (name.matches("(?i).*urls")) {
            all.add(0, "http://localhost:7");
        } else if (name.matches("(?i).*(interval|time|timeout)")) {
            all.add(0, "7s");
        } else if (name.matches("(?i).*(entries|validity)")) {
            all.add(0, "7");
        }
        return all;
    }

    /** Why the build does not accept the setting of a line; empty if it does. */
    String problem(String line) throws ReflectiveOperationException {
        String[] words = line.split(" ", 3);
        if (words[0].equals("flag")) {
            JarCommands.Result result = run(words[1], words[2], Map.of());
            return result.exit() == 0 ? "" : result.output().strip();
        }
        String[] variable = words[2].replace("DIR/", directory + "/").split("=", 2);
        // A flag of the context would override the variable.
        String flag = flagOf(variable[0]);
        JarCommands.Result result = run(words[1], "", Map.of(variable[0], variable[1]), flag);
        if (result.exit() != 0) {
            return result.output().strip();
        }
        if (result.output().contains(variable[0] + " is unknown")) {
            return "it is unknown";
        }
        boolean read = result.output().contains(variable[0])
                || run(words[1], "", Map.of(variable[0], "invalid"), flag)
                        .output()
                        .contains(variable[0]);
        return read ? "" : "it is not read";
    }

    /** Returns the flag that a variable sets. A flag is returned as it is. */
    static String flagOf(String name) {
        return name.replaceFirst("^ROLLCALL_APP_NAME$", "ROLLCALL_SERVICE")
                .replaceFirst("^ROLLCALL_APP_TAGS$", "ROLLCALL_SERVICE_TAG")
                .replaceFirst("^ROLLCALL_APP_(?=CHECK|TTL|DRAIN)", "ROLLCALL_")
                .replaceFirst("^ROLLCALL_APP_", "ROLLCALL_SERVICE_")
                .replaceFirst("^[A-Z]+_", "--")
                .toLowerCase(Locale.ROOT)
                .replace('_', '-');
    }

    private JarCommands.Result run(String context, String flag, Map<String, String> environment, String... omitted)
            throws ReflectiveOperationException {
        List<String> words =
                new ArrayList<>(List.of(String.valueOf(CONTEXTS.get(context)).split(" ", -1)));
        words.removeIf(word -> List.of(omitted).contains(word.split("=", 2)[0]));
        return build.run(
                ("agent " + String.join(" ", words) + " " + flag).replace("DIR/", directory + "/"), environment);
    }
}
