package dev.rollcall.agent.testing.releases;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Finds the flags and variables that a build accepts. A line is {@code flag CONTEXT --name=value} or {@code variable CONTEXT
 * NAME=value}; the context names other flags that the setting needs. A line begins with {@code ignored} instead if the build only
 * warns of the setting.
 */
final class FlagProbe {
    private static final String SERVICE = "--service=s --service-port=1";
    private static final String TLS = "--certs-dir=DIR/certs --listen-client-urls=https://localhost:1"
            + " --initial-advertise-peer-urls=https://localhost:2 --client-cert-file=DIR/certs/server.crt"
            + " --client-key-file=DIR/certs/server.key --peer-client-cert-file=DIR/certs/server.crt"
            + " --peer-client-key-file=DIR/certs/server.key";
    private static final String DISCOVERY = "--discovery-endpoints=https://localhost:1 --discovery-token=t"
            + " --discovery-user=u --discovery-password=p --discovery-cert=DIR/certs/server.crt"
            + " --discovery-key=DIR/certs/server.key";
    private static final Map<String, String> CONTEXTS = new TreeMap<>(Map.of(
            "alone", "",
            "backup", "--backup-dir=DIR/backups",
            "client", "--join=localhost:1",
            "discovery", DISCOVERY,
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

    private static final Pattern WARNINGS = Pattern.compile("warnings=\\[(.*?)], notes=");

    private final JarCommands build;
    private final Path directory;

    FlagProbe(JarCommands build, Path directory) throws IOException, ReflectiveOperationException {
        this.build = build;
        this.directory = directory;
        Files.writeString(directory.resolve("empty"), "\n");
        Files.writeString(directory.resolve("settings"), "name: n\n");
        Files.writeString(directory.resolve("services"), "services: []\n");
        Files.writeString(directory.resolve("password"), "p\n");
        build.run("certs init --hosts localhost --directory " + directory.resolve("certs"));
    }

    /** A line for each flag and variable. A flag has further ones if it applies to a client agent, or with an empty value. */
    Set<String> record() throws ReflectiveOperationException {
        Set<String> lines = new TreeSet<>();
        for (String flag : build.flagNames()) {
            Optional<String> usual = find("flag", flag);
            usual.ifPresent(lines::add);
            if (usual.filter(line -> line.startsWith("flag ")).isPresent()) {
                firstApplied("flag", flag, valuesOf(flag), List.of("client")).ifPresent(lines::add);
            }
            firstApplied("flag", flag, List.of(""), List.of("alone")).ifPresent(lines::add);
            String name = flag.substring(2).toUpperCase(Locale.ROOT).replace('-', '_');
            String app = name.replaceFirst("^SERVICE$", "NAME").replaceFirst("^SERVICE_", "");
            for (String variable :
                    List.of("ROLLCALL_" + name, "ETCD_" + name, "ROLLCALL_APP_" + (app.equals("TAG") ? "TAGS" : app))) {
                if (exists(variable)) {
                    find("variable", variable).ifPresent(lines::add);
                }
            }
        }
        return lines;
    }

    /** Most of the candidate variables do not exist: they are unknown, or no value of theirs has an effect. */
    private boolean exists(String variable) throws ReflectiveOperationException {
        JarCommands.Result without = run("alone", "", Map.of());
        JarCommands.Result with = run("alone", "", Map.of(variable, "7"));
        return !with.output().contains(variable + " is unknown")
                && !with.output().contains("unknown variable ")
                && !(with.equals(without)
                        && run("alone", "", Map.of(variable, "x")).equals(without));
    }

    /** Prefers a line with which the setting applies, because a program that follows the manual has such a line. */
    private Optional<String> find(String kind, String name) throws ReflectiveOperationException {
        List<String> values = valuesOf(name);
        String setting = name + "=" + values.get(0);
        String ignored = "ignored alone " + setting;
        boolean alwaysIgnored = true;
        for (String context : List.of("alone", "client", "tls", "port")) {
            alwaysIgnored &= warnsOf(kind + " " + context + " " + setting);
        }
        if (alwaysIgnored) {
            return Optional.of(ignored);
        }
        List<String> own = CONTEXTS.keySet().stream()
                .filter(context -> flagOf(name).startsWith("--" + context + "-"))
                .toList();
        Optional<String> inOwn = firstApplied(kind, name, values, own);
        Optional<String> applied = inOwn.isPresent() ? inOwn : firstApplied(kind, name, values, CONTEXTS.keySet());
        return applied.isEmpty() && warnsOf(ignored) ? Optional.of(ignored) : applied;
    }

    private Optional<String> firstApplied(String kind, String name, List<String> values, Collection<String> contexts)
            throws ReflectiveOperationException {
        for (String value : values) {
            for (String context : contexts) {
                String line = kind + " " + context + " " + name + "=" + value;
                if (problem(line).isEmpty() && !warnsOf(line)) {
                    return Optional.of(line);
                }
            }
        }
        return Optional.empty();
    }

    private boolean warnsOf(String line) throws ReflectiveOperationException {
        Matcher warnings = WARNINGS.matcher(run(line).output());
        return warnings.find() && warnings.group(1).contains(settingOf(line));
    }

    /** A release that ignores a flag accepts any text. Later builds only have to accept a well-formed value. */
    private static List<String> valuesOf(String name) {
        List<String> all = new ArrayList<>(VALUES);
        if (name.matches("(?i).*urls")) {
            all.add(0, "http://localhost:7");
        } else if (name.matches("(?i).*(interval|time|timeout)")) {
            all.add(0, "7s");
        } else if (name.matches("(?i).*(entries|validity|learners)")) {
            all.add(0, "7");
        } else if (flagOf(name).equals("--config-file")) {
            all.add(0, "DIR/settings");
        } else if (flagOf(name).equals("--services-file")) {
            all.add(0, "DIR/services");
        } else if (flagOf(name).endsWith("-password-file")) {
            all.add(0, "DIR/password");
        }
        return all;
    }

    /** Why the build does not accept the setting of a line; empty if it does. */
    String problem(String line) throws ReflectiveOperationException {
        JarCommands.Result result = run(line);
        if (result.exit() != 0) {
            return result.output().strip();
        }
        String name = settingOf(line);
        boolean read = !line.startsWith("variable ")
                || result.output().contains(name)
                || run(line.replaceFirst("=.*", "=invalid")).output().contains(name);
        return read ? "" : "it is not read";
    }

    /** Returns the name of the flag or variable in a line. */
    static String settingOf(String line) {
        return line.split("[ =]", 4)[2];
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

    /** Leaves out the flag of the context that would repeat or override the setting. */
    private JarCommands.Result run(String line) throws ReflectiveOperationException {
        String[] words = line.replace("DIR/", directory + "/").split(" ", 3);
        String name = settingOf(line);
        return name.startsWith("-")
                ? run(words[1], words[2], Map.of(), name)
                : run(words[1], "", Map.of(name, words[2].substring(name.length() + 1)), flagOf(name));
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
