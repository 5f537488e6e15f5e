package dev.rollcall.registry.model;

import static dev.rollcall.registry.model.Validation.check;
import static dev.rollcall.registry.model.Validation.checkCount;
import static dev.rollcall.registry.model.Validation.checkLength;

import dev.rollcall.client.syntax.Authority;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What a health check does: the agent sends a request, opens a connection or runs a command, or the service reports its
 * status itself.
 */
public sealed interface CheckAction {
    /** The kind of a check. */
    enum Type {
        HTTP,
        TCP,
        GRPC,
        COMMAND,
        TTL;

        /** The name in JSON responses. */
        public String text() {
            return name().toLowerCase(Locale.ROOT);
        }

        /** Whether the process itself has to respond. */
        public boolean isRequest() {
            return this == HTTP || this == GRPC;
        }
    }

    Type type();

    /** Returns what is checked. Contains no credentials, headers, request bodies or command arguments, which can be secrets. */
    String target();

    /** Returns {@link #target} for records, status displays and log lines: without the parameters of a URL. */
    default String publicTarget() {
        return target();
    }

    /** Returns the host that the check connects to; null if it opens no connection. */
    default @Nullable String host() {
        return null;
    }

    /** How the server's certificate is verified; null if the check does not use TLS. */
    default @Nullable CheckTls tls() {
        return null;
    }

    /**
     * Returns the action with another verification of the server's certificate.
     *
     * @throws InvalidServiceException if the check does not use TLS
     */
    default CheckAction withTls(CheckTls newTls) {
        throw noTls(target());
    }

    /**
     * An HTTP request. A status in {@code passing} passes, 429 is a warning, any other status fails.
     *
     * @param url {@code http://..} or {@code https://..}, with a lower-case scheme and an ASCII host. A {@code
     *     user:password@} in it is sent as basic authentication
     * @param headers values by name, in any case
     * @param body request body, empty for none
     * @param followRedirects whether the status of the last of up to 10 redirects counts
     * @param tls null for the default if the URL is {@code https://}
     */
    record Http(
            String url,
            String method,
            Map<String, List<String>> headers,
            String body,
            StatusCodes passing,
            boolean followRedirects,
            @Nullable CheckTls tls)
            implements CheckAction {
        private static final int MAX_URL = 2_048;
        private static final int MAX_HEADERS = 32;
        private static final int MAX_TEXT = 8_192;
        private static final Pattern TOKEN = Pattern.compile("[!#$%&'*+.^_`|~0-9A-Za-z-]{1,128}");
        /** Scheme, user information, authority, and path, query or fragment. */
        private static final Pattern URL =
                Pattern.compile("(?i)(https?)://([^/?#]*@|)([^/?#@]+)([/?#][^\\s\\p{Cntrl}]*|)");

        public Http {
            url = requireUrl(url);
            check(TOKEN.matcher(method).matches(), "check method '%s' is not valid: use GET, HEAD, POST ..", method);
            method = method.toUpperCase(Locale.ROOT);
            headers = requireHeaders(headers);
            checkLength("the body of a check", body, MAX_TEXT);
            if (url.startsWith("https://")) {
                tls = tls == null ? CheckTls.DEFAULT : tls;
            } else if (tls != null) {
                throw noTls(withoutSecrets(url));
            }
        }

        /** Creates a GET request without options. */
        public static Http get(String url) {
            return new Http(url, "GET", Map.of(), "", StatusCodes.SUCCESS, false, null);
        }

        @Override
        public Type type() {
            return Type.HTTP;
        }

        @Override
        public String target() {
            return withoutCredentials(url);
        }

        @Override
        public String publicTarget() {
            return withoutSecrets(url);
        }

        @Override
        public String host() {
            return Authority.parse(URL.matcher(url).replaceFirst("$3")).host();
        }

        private static String withoutCredentials(String url) {
            return url.indexOf('@') < 0 ? url : url.replaceFirst("^(https?://)[^/?#]*@", "$1");
        }

        private static String withoutSecrets(String url) {
            return withoutParameters(withoutCredentials(url));
        }

        @Override
        public CheckAction withTls(CheckTls newTls) {
            return new Http(url, method, headers, body, passing, followRedirects, newTls);
        }

        /** Omits the values of headers and the body, which can be secrets. */
        @Override
        public String toString() {
            return method + " " + publicTarget() + " " + headers.keySet();
        }

        private static Map<String, List<String>> requireHeaders(Map<String, List<String>> headers) {
            checkCount("headers of a check", headers.size(), MAX_HEADERS);
            Map<String, List<String>> copy = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
            headers.forEach((name, values) -> {
                check(TOKEN.matcher(name).matches(), "check header '%s' is not a valid header name", name);
                // The message must not contain the value.
                for (String value : values) {
                    if (value.length() > MAX_TEXT || value.chars().anyMatch(c -> (c < ' ' && c != '\t') || c == 127)) {
                        throw new InvalidServiceException("the value of check header " + name
                                + " is too long or contains a line break or another control character");
                    }
                }
                copy.put(name, List.copyOf(values));
            });
            return Collections.unmodifiableMap(copy);
        }

        /** Returns the URL with a lower-case scheme and an ASCII host, as the HTTP client and the Host header require. */
        private static String requireUrl(String url) {
            Matcher parts = URL.matcher(url);
            if (url.length() > MAX_URL || !parts.matches()) {
                throw invalid(url);
            }
            try {
                Authority given = Authority.parse(withHost(parts.group(3)));
                int port = (given.port() == Authority.NO_PORT ? given : given.requirePort()).port();
                String host = HostPort.requireHost("host", given.host());
                // The zone of an IPv6 address keeps its encoding.
                String authority = host.indexOf(':') >= 0 ? parts.group(3) : new Authority(host, port).toString();
                return parts.group(1).toLowerCase(Locale.ROOT) + "://" + parts.group(2) + authority + parts.group(4);
            } catch (InvalidServiceException | IllegalArgumentException invalidAuthority) {
                throw invalid(url);
            }
        }
    }

    /**
     * A TCP connection; passes if it opens.
     *
     * @param tls null for a connection without TLS
     */
    record Tcp(HostPort address, @Nullable CheckTls tls) implements CheckAction {
        @Override
        public Type type() {
            return Type.TCP;
        }

        @Override
        public String host() {
            return address.host();
        }

        @Override
        public String target() {
            return address.toString();
        }

        @Override
        public CheckAction withTls(CheckTls newTls) {
            if (tls == null) {
                throw noTls(target());
            }
            return new Tcp(address, newTls);
        }
    }

    /**
     * A call of {@code grpc.health.v1.Health/Check}; passes if the status is {@code SERVING}.
     *
     * @param service name in the request, empty for the whole server
     * @param tls null for a connection without TLS
     */
    record Grpc(HostPort address, String service, @Nullable CheckTls tls) implements CheckAction {
        private static final int MAX_SERVICE = 512;

        public Grpc {
            checkLength("the gRPC service of a check", service, MAX_SERVICE);
        }

        @Override
        public Type type() {
            return Type.GRPC;
        }

        @Override
        public String host() {
            return address.host();
        }

        @Override
        public String target() {
            return service.isEmpty() ? address.toString() : address + "/" + service;
        }

        @Override
        public CheckAction withTls(CheckTls newTls) {
            if (tls == null) {
                throw noTls(target());
            }
            return new Grpc(address, service, newTls);
        }
    }

    /**
     * A command on the agent's host, started without a shell. Exit code 0 passes, and any other fails.
     *
     * @param args program and arguments
     * @param oneIsWarning whether exit code 1 is a warning instead, which keeps the traffic
     */
    record Command(List<String> args, boolean oneIsWarning) implements CheckAction {
        private static final Pattern CONTAINER_CLIENT = Pattern.compile("(.*/)?(docker|podman|nerdctl)(-compose)?");
        private static final int MAX_ARGS = 64;
        private static final int MAX_TEXT = 8_192;

        public Command {
            args = List.copyOf(args);
            check(!args.isEmpty() && !args.get(0).isBlank(), "a command check needs a program and its arguments");
            if (args.size() > MAX_ARGS || args.stream().mapToInt(String::length).sum() > MAX_TEXT) {
                throw new InvalidServiceException("the command of a check is too long: use at most " + MAX_ARGS
                        + " arguments and " + MAX_TEXT + " characters, or a script file");
            }
            check(!String.join("", args).contains("\0"), "the command of a check contains a NUL character");
        }

        public Command(List<String> args) {
            this(args, false);
        }

        /**
         * Creates a command with the meaning that it has in Consul, where exit code 1 is a warning. The exception is {@code docker
         * exec}, also behind {@code sudo} or in a script, because it exits with 1 if its container has stopped.
         */
        public static Command ofConsul(List<String> args) {
            boolean entersContainer = new Command(args)
                    .args().stream()
                            .flatMap(Pattern.compile("[\\s;&|()`'\"]+")::splitAsStream)
                            .dropWhile(CONTAINER_CLIENT.asMatchPredicate().negate())
                            .anyMatch("exec"::equals);
            return new Command(args, !entersContainer);
        }

        @Override
        public Type type() {
            return Type.COMMAND;
        }

        @Override
        public String target() {
            return args.get(0);
        }

        /** Omits the arguments, which can be secrets. */
        @Override
        public String toString() {
            return target();
        }
    }

    /**
     * Reports by the service itself. Without one for longer than the TTL, the check is critical.
     *
     * @param ttl maximum time between two reports
     * @param heartbeat whether the reports show that the registering process lives. The instance is deregistered when the check
     *     has been critical for one more TTL
     */
    record Ttl(Duration ttl, boolean heartbeat) implements CheckAction {
        private static final Duration MIN_TTL = Duration.ofSeconds(1);
        private static final Duration MAX_TTL = Duration.ofDays(3_650);

        public Ttl {
            boolean inRange = ttl.compareTo(MIN_TTL) >= 0 && ttl.compareTo(MAX_TTL) <= 0;
            check(inRange, "check ttl of %sms is out of range: use 1s to 87600h", ttl.toMillis());
        }

        public Ttl(Duration ttl) {
            this(ttl, false);
        }

        @Override
        public Type type() {
            return Type.TTL;
        }

        @Override
        public String target() {
            return "ttl " + (ttl.toMillisPart() == 0 ? ttl.toSeconds() + "s" : ttl.toMillis() + "ms");
        }
    }

    /** A status that the definition of an external service sets: the initial status of the check, with its notes as output. */
    record Fixed() implements CheckAction {
        /** Stored form: a record shows a fixed status as a TTL check. */
        @Override
        public Type type() {
            return Type.TTL;
        }

        @Override
        public String target() {
            return "fixed status";
        }
    }

    /**
     * Stands for a saved definition that the agent would refuse in a request. The check never runs, and is critical.
     *
     * @param reason what is wrong, and the step to take
     * @param saved the JSON text that was read, and is saved again
     * @param ofService whether that is the definition of the whole service, and not that of this check
     */
    record Refused(Type type, String reason, String saved, boolean ofService) implements CheckAction {
        @Override
        public String target() {
            return "saved definition";
        }

        /** Omits the definition, which can have secrets. */
        @Override
        public String toString() {
            return target();
        }
    }

    /**
     * Parses the URL of a check: {@code http://..}, {@code https://..}, {@code tcp://host:port}, {@code tls://host:port},
     * {@code grpc://host:port[/service]} or {@code grpcs://..}. Those with TLS verify the certificate.
     */
    static CheckAction parse(String url) {
        int colon = url.indexOf("://");
        String scheme = colon < 0 ? "" : url.substring(0, colon).toLowerCase(Locale.ROOT);
        String rest = colon < 0 ? "" : url.substring(colon + 3);
        return switch (scheme) {
            case "http", "https" -> Http.get(url);
            case "tcp" -> tcp(rest, null);
            case "tls" -> tcp(rest, CheckTls.DEFAULT);
            case "grpc" -> grpc(rest, null);
            case "grpcs" -> grpc(rest, CheckTls.DEFAULT);
            default -> throw invalid(url);
        };
    }

    /**
     * Creates a TCP check.
     *
     * @param target {@code host:port}, or {@code :port} for this host
     * @param tls null for a connection without TLS
     */
    static Tcp tcp(String target, @Nullable CheckTls tls) {
        return new Tcp(HostPort.parse(withHost(target)), tls);
    }

    private static String withHost(String address) {
        return address.lastIndexOf(':') == 0 ? "localhost" + address : address;
    }

    /**
     * Creates a gRPC check.
     *
     * @param target {@code host:port} or {@code host:port/service}
     * @param tls null for a connection without TLS
     */
    static Grpc grpc(String target, @Nullable CheckTls tls) {
        String[] parts = target.split("/", 2);
        return new Grpc(HostPort.parse(withHost(parts[0])), parts.length == 1 ? "" : parts[1], tls);
    }

    private static String withoutParameters(String url) {
        for (int at = 0; at < url.length(); at++) {
            if ("?#;".indexOf(url.charAt(at)) >= 0) {
                return url.substring(0, at);
            }
        }
        return url;
    }

    private static InvalidServiceException invalid(String given) {
        String url = withoutParameters(given);
        // A password can contain the characters that begin parameters.
        url = given.indexOf('@', url.length()) < 0 ? url : url.replaceFirst("//.*", "//...");
        int credentialsEnd = url.lastIndexOf('@');
        return new InvalidServiceException(
                "check '" + (credentialsEnd < 0 ? url : "..." + url.substring(credentialsEnd))
                        + "' is not valid: use http://host:port/path, https://.., tcp://host:port, tls://host:port,"
                        + " grpc://host:port/service or grpcs://..");
    }

    private static InvalidServiceException noTls(String target) {
        return new InvalidServiceException("check '" + target
                + "' does not use TLS: a CA file and TLS verification are for https://, tls:// and grpcs:// checks");
    }
}
