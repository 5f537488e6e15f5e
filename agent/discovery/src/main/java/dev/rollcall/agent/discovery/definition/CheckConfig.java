package dev.rollcall.agent.discovery.definition;

import dev.rollcall.client.syntax.TextFile;
import dev.rollcall.registry.core.checks.CaCertificates;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StatusCodes;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the health checks of {@code --check} and of the services file. */
public final class CheckConfig {
    private static final int MAX_CA_FILE_MIB = 16;
    private static final String EXEC = "exec:";
    private static final String TTL = "ttl:";
    private static final Pattern START_OF_CHECK = Pattern.compile("\\w+://|" + EXEC + "|" + TTL);
    private static final Pattern URL_WITH_PATH = Pattern.compile("(?i)https?://[^/?#]+[/?#].*");

    private static final List<String> TYPES = List.of("http", "tcp", "grpc", "command", "ttl", "target");
    private static final List<String> COMMON =
            List.of("id", "name", "notes", "tag", "deregister-after", "initial-status");
    private static final List<String> PROBE = List.of("interval", "timeout", "rise", "fall");
    private static final List<String> TLS = List.of("ca-file", "tls-verify");
    private static final List<String> HTTP = List.of("method", "headers", "body", "status", "follow-redirects");
    private static final List<String> KNOWN = Stream.of(TYPES, COMMON, PROBE, List.of("tls", "heartbeat"), TLS, HTTP)
            .flatMap(List::stream)
            .toList();

    private CheckConfig() {}

    /** Parses a URL, {@code exec:PROGRAM ARGS} or {@code ttl:TIME}. */
    public static CheckAction parse(String text) throws ConfigException {
        if (text.startsWith(EXEC)) {
            return command(text.substring(EXEC.length()));
        }
        if (text.startsWith(TTL)) {
            return new CheckAction.Ttl(Values.duration(text.substring(TTL.length())));
        }
        return CheckAction.parse(text);
    }

    /**
     * Splits the value of a variable into checks. A comma in the path or query of an HTTP URL belongs to that URL, unless
     * another check begins after it. A comma between the quotes of a command belongs to the command.
     *
     * @param warnings receives a warning if a comma can be meant either way
     */
    public static List<String> split(String variable, String text, List<String> warnings) {
        List<String> checks = new ArrayList<>();
        StringBuilder commas = new StringBuilder();
        for (String part : text.split(",", -1)) {
            commas.append(',');
            if (part.isBlank()) {
                continue;
            }
            int last = checks.size() - 1;
            boolean inUrl = last >= 0
                    && URL_WITH_PATH.matcher(checks.get(last)).matches()
                    && !Character.isWhitespace(part.charAt(0));
            // The warnings must not contain the URL, which can have a secret.
            if (last >= 0 && isInQuotes(checks.get(last))) {
                checks.set(last, checks.get(last) + commas + part);
            } else if (inUrl && !START_OF_CHECK.matcher(part).lookingAt()) {
                checks.set(last, checks.get(last) + commas + part.strip());
            } else {
                if (inUrl && checks.get(last).contains("?")) {
                    warnings.add(variable + ": a comma ends the query of check " + checks.size() + " and starts another"
                            + " check: write %2C for a comma in the URL, or a space after a comma between checks");
                }
                checks.add(isInQuotes(part.stripLeading()) ? part.stripLeading() : part.strip());
            }
            commas.setLength(0);
        }
        return checks;
    }

    private static boolean isInQuotes(String start) {
        return start.startsWith(EXEC) && !ShellWords.of(start).complete();
    }

    /** The errors must not contain the arguments, which can be secrets. */
    private static CheckAction.Command command(String line) {
        ShellWords split = ShellWords.of(line);
        if (!split.complete()) {
            throw new InvalidServiceException("a quote is not closed: close it, or write \\ before it");
        }
        if (split.needsShell()) {
            throw new InvalidServiceException("a command runs without a shell: for |, >, && and $, use sh -c 'COMMAND',"
                    + " or put them in single quotes if they are plain text");
        }
        return new CheckAction.Command(split.words());
    }

    /** Parses an entry of {@code checks} in the services file. */
    static CheckDefinition parse(YamlNode.Mapping given, boolean mayReadFiles) throws ConfigException {
        YamlNode.Mapping mapping = withTypeOfTarget(given.known(KNOWN));
        if (!mayReadFiles && mapping.entries().containsKey("ca-file")) {
            throw new ConfigException(mapping.place() + ": a request cannot name a 'ca-file': use a services file");
        }
        List<String> types =
                TYPES.stream().filter(mapping.entries()::containsKey).toList();
        if (types.size() != 1) {
            throw new ConfigException(mapping.place() + ": a check needs exactly one of " + String.join(", ", TYPES));
        }
        String type = types.get(0);
        requireSuitable(mapping, type);
        try {
            CheckDefinition.Builder check = CheckDefinition.of(action(mapping, type));
            // An empty tag is an error, because the check would decide the status.
            check.tag(given.value("tag", "", text -> text));
            if (mapping.value("heartbeat", false, Values::bool)) {
                // Any limit starts the timer, whose time is the TTL of the heartbeat.
                check.deregisterAfter(CheckDefinition.MIN_DEREGISTER_AFTER);
            }
            for (YamlNode.Entry entry : mapping.entries().values()) {
                apply(check, entry);
            }
            return check.build();
        } catch (InvalidServiceException e) {
            throw new ConfigException(mapping.place() + ": " + e.getMessage());
        }
    }

    /** Replaces the key {@code target} with the type that its URL has. */
    private static YamlNode.Mapping withTypeOfTarget(YamlNode.Mapping check) throws ConfigException {
        Map<String, YamlNode.Entry> entries = new LinkedHashMap<>(check.entries());
        YamlNode.Entry target = entries.remove("target");
        if (target == null || TYPES.stream().anyMatch(entries::containsKey)) {
            return check;
        }
        try {
            entries.put(CheckAction.parse(target.text()).type().text(), target);
        } catch (InvalidServiceException e) {
            throw new ConfigException(target.place() + ": " + e.getMessage());
        }
        return new YamlNode.Mapping(entries, check.place());
    }

    private static void requireSuitable(YamlNode.Mapping mapping, String type) throws ConfigException {
        for (YamlNode.Entry entry : mapping.entries().values()) {
            String key = entry.key();
            boolean unsuitable = (HTTP.contains(key) && !type.equals("http"))
                    || (key.equals("tls") && !type.equals("tcp") && !type.equals("grpc"))
                    || (TLS.contains(key) && (type.equals("command") || type.equals("ttl")))
                    || (key.equals("heartbeat") && !type.equals("ttl"))
                    || (PROBE.contains(key) && type.equals("ttl"));
            if (unsuitable) {
                throw new ConfigException(entry.place() + ": '" + key + "' does not apply to a " + type + " check");
            }
        }
    }

    private static CheckAction action(YamlNode.Mapping mapping, String type) throws ConfigException {
        YamlNode.Entry entry = Objects.requireNonNull(mapping.entries().get(type));
        return switch (type) {
            case "http" -> http(mapping, entry.text());
            case "command" ->
                entry.value() instanceof YamlNode.Sequence
                        ? new CheckAction.Command(entry.texts())
                        : command(entry.text());
            case "ttl" ->
                new CheckAction.Ttl(entry.read(Values::duration), mapping.value("heartbeat", false, Values::bool));
            default -> connection(mapping, type, entry.text());
        };
    }

    /** Parses a tcp or grpc check, whose target may have a scheme. */
    private static CheckAction connection(YamlNode.Mapping mapping, String type, String target) throws ConfigException {
        String tlsScheme = type.equals("tcp") ? "tls://" : "grpcs://";
        boolean tls = mapping.value("tls", TLS.stream().anyMatch(mapping.entries()::containsKey), Values::bool);
        String plainScheme = type + "://";
        String scheme = target.contains("://") ? target.substring(0, target.indexOf("://") + "://".length()) : "";
        String url = target;
        if (scheme.isEmpty() || scheme.equalsIgnoreCase(plainScheme)) {
            url = (tls ? tlsScheme : plainScheme) + target.substring(scheme.length());
        } else if (!scheme.equalsIgnoreCase(tlsScheme)) {
            throw new InvalidServiceException(
                    "the scheme " + scheme + " contradicts the key '" + type + "': make them agree");
        } else if (!tls && mapping.entries().containsKey("tls")) {
            throw new InvalidServiceException("'tls: false' contradicts " + scheme + ": remove one of them");
        }
        CheckTls options = tls(mapping);
        CheckAction action = CheckAction.parse(url);
        return options == null ? action : action.withTls(options);
    }

    private static CheckAction http(YamlNode.Mapping mapping, String url) throws ConfigException {
        Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
        for (YamlNode.Entry header : mapping.entriesOf("headers")) {
            headers.computeIfAbsent(header.key(), name -> new ArrayList<>()).addAll(header.texts());
        }
        YamlNode.Entry status = mapping.entries().get("status");
        String method = mapping.value("method", "GET", text -> text);
        String body = mapping.value("body", "", text -> text);
        StatusCodes codes = status == null ? StatusCodes.SUCCESS : StatusCodes.parse(String.join(",", status.texts()));
        boolean redirects = mapping.value("follow-redirects", false, Values::bool);
        return new CheckAction.Http(url, method, headers, body, codes, redirects, tls(mapping));
    }

    private static @Nullable CheckTls tls(YamlNode.Mapping mapping) throws ConfigException {
        YamlNode.Entry caFile = mapping.entries().get("ca-file");
        String file = caFile == null ? null : caFile.read(CheckConfig::caFile);
        boolean given = file != null || mapping.entries().containsKey("tls-verify");
        return given ? new CheckTls(file, mapping.value("tls-verify", true, Values::bool)) : null;
    }

    private static void apply(CheckDefinition.Builder check, YamlNode.Entry entry) throws ConfigException {
        switch (entry.key()) {
            case "id" -> check.id(entry.text());
            case "name" -> check.name(entry.text());
            case "notes" -> check.notes(entry.text());
            case "interval" -> check.interval(entry.read(Values::duration));
            case "timeout" -> check.timeout(entry.read(Values::duration));
            case "rise" -> check.rise(entry.read(text -> (int) Values.number(text, 1, 100)));
            case "fall" -> check.fall(entry.read(text -> (int) Values.number(text, 1, 100)));
            case "initial-status" ->
                check.initialStatus(Status.parse(
                        entry.read(text -> Values.word(text, "starting", "passing", "warning", "critical"))));
            case "deregister-after" -> check.deregisterAfter(entry.read(Values::duration));
            default -> {
                // Already read: the tag, or a part of the action.
            }
        }
    }

    /** Requires the name of a PEM file that contains at least one certificate. */
    public static String caFile(String name) throws ConfigException {
        byte[] content;
        try {
            content = TextFile.bytes(Path.of(name), MAX_CA_FILE_MIB);
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
        try {
            CaCertificates.require(TextFile.pem(content));
            return name;
        } catch (IOException | CertificateException e) {
            throw new ConfigException(name + " is not a file of CA certificates: " + e.getMessage());
        }
    }
}
