package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.migrate.ConsulApi;
import dev.rollcall.agent.cli.migrate.ConsulImport;
import dev.rollcall.agent.cli.migrate.CopyException;
import dev.rollcall.agent.cli.migrate.ImportReport;
import dev.rollcall.agent.cli.migrate.Messages;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.settings.Booleans;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "import",
        description = "Copies keys and external services from a running Consul.",
        subcommands = ImportCommand.Consul.class,
        footer = {
            "",
            "For etcd, use rollcall snapshot restore.",
            "",
            "Example: rollcall import consul --from 10.0.0.7:8500"
        })
final class ImportCommand {

    @Command(
            name = "consul",
            description = {
                "Copies the keys of a running Consul, and its nodes without an agent with their services and checks. Reports what it leaves out.",
                "It can be repeated, and deletes nothing. The exit code is 1 if an item differs in Rollcall or is refused."
            },
            footer = {
                "",
                "The variables CONSUL_HTTP_SSL, CONSUL_HTTP_SSL_VERIFY and CONSUL_HTTP_AUTH work as with consul.",
                "",
                "Example: rollcall import consul --from 10.0.0.7:8500 --endpoints 10.0.0.1:2379"
            })
    static final class Consul extends RemoteCommand implements Runnable {
        /** The scheme, the host and port, and a path. */
        private static final Pattern ADDRESS = Pattern.compile("(?i)(https?://)?([^/@]+)(/(?!/)[!-~]*?)??/?");

        @Option(
                names = "--from",
                paramLabel = "URL",
                description = "an agent of Consul (default: $CONSUL_HTTP_ADDR, else 127.0.0.1:8500)")
        private @Nullable String from;

        @Option(
                names = "--from-token",
                paramLabel = "TOKEN",
                description = "ACL token of Consul (default: $CONSUL_HTTP_TOKEN)")
        private @Nullable String consulToken;

        @Option(
                names = "--from-token-file",
                paramLabel = "FILE",
                description = "file with that token (default: $CONSUL_HTTP_TOKEN_FILE)")
        private @Nullable String tokenFile;

        @Option(
                names = "--from-cacert",
                paramLabel = "FILE",
                description =
                        "CA certificates that Consul is verified with (default: $CONSUL_CACERT, else the system's)")
        private @Nullable String ca;

        @Option(
                names = "--from-cert",
                paramLabel = "FILE",
                description = "client certificate for Consul (default: $CONSUL_CLIENT_CERT)")
        private @Nullable String certificate;

        @Option(
                names = "--from-key",
                paramLabel = "FILE",
                description = "private key of --from-cert (default: $CONSUL_CLIENT_KEY)")
        private @Nullable String key;

        @Option(
                names = "--from-server-name",
                paramLabel = "NAME",
                description = "name in Consul's certificate (default: $CONSUL_TLS_SERVER_NAME, else the host)")
        private @Nullable String serverName;

        @Option(
                names = "--datacenter",
                paramLabel = "NAME",
                description = "datacenter of Consul (default: that of its agent)")
        private @Nullable String datacenter;

        @Option(
                names = "--prefix",
                paramLabel = "PREFIX",
                description = "copy only the keys with this prefix, and no services")
        private String prefix = "";

        @Option(
                names = "--overwrite",
                description = "replace what differs in Rollcall, except locked keys, and name each item")
        private boolean overwrite;

        @Option(names = "--dry-run", description = "write nothing, and report what would be copied or refused")
        private boolean dryRun;

        @Override
        public void run() {
            for (String scope : List.of("CONSUL_NAMESPACE", "CONSUL_PARTITION")) {
                String name = Objects.requireNonNullElse(given(null, scope), "default");
                refuseIf(!name.equals("default"), scope + " is set, but only the default one can be copied: unset it");
            }
            ImportReport report = new ConsulImport(consul(), agent(), prefix.replaceFirst("^/", ""), overwrite, dryRun)
                    .run(new Messages(err()));
            String text = report.text(dryRun) + (dryRun ? "\ndry run: nothing was written" : "");
            printResult(report.json().put("dryRun", dryRun), text);
            out().flush();
            long different = report.total(ImportReport.Outcome.DIFFERENT);
            long missing = different + report.total(ImportReport.Outcome.REFUSED);
            if (missing > 0) {
                throw new CommandException("items that are not copied: " + missing
                        + (different > 0 && !overwrite ? "; --overwrite replaces those that differ" : ""));
            }
        }

        /** The first endpoint at which an agent responds. */
        private ConsulApi agent() {
            HttpCall.Client client = new HttpCall.Client(tls(), token());
            List<String> problems = new ArrayList<>();
            for (StoreEndpoint endpoint : endpoints()) {
                ConsulApi api = new ConsulApi("the agent", client, endpoint, "", null);
                try {
                    if (api.isRollcall()) {
                        return api;
                    }
                    problems.add(endpoint + " is no agent of Rollcall");
                } catch (CopyException e) {
                    problems.add(String.valueOf(e.getMessage()));
                }
            }
            throw new CommandException(String.join("; ", problems) + ": set --endpoints");
        }

        /** The value of an option, else of a variable; null if both are missing. */
        private @Nullable String given(@Nullable String option, String variable) {
            String value = option != null ? option : variable(variable);
            return value.isBlank() ? null : value.strip();
        }

        private boolean isOn(String variable, boolean otherwise) {
            String value = given(null, variable);
            Boolean on = value == null ? Boolean.valueOf(otherwise) : Booleans.parse(value);
            if (on == null) {
                throw usage(variable + " is neither true nor false");
            }
            return on;
        }

        private ConsulApi consul() {
            Matcher parts =
                    ADDRESS.matcher(Objects.requireNonNullElse(given(from, "CONSUL_HTTP_ADDR"), "127.0.0.1:8500"));
            if (!parts.matches()) {
                throw usage("--from or CONSUL_HTTP_ADDR must be HOST:PORT or an http or https URL, without a user");
            }
            String scheme = parts.group(1);
            // Unlike these options, their variables are often set for a port without TLS.
            boolean tlsOptions = ca != null || certificate != null || key != null || serverName != null;
            boolean https = "https://".equalsIgnoreCase(scheme)
                    || isOn("CONSUL_HTTP_SSL", false)
                    || (scheme == null && tlsOptions);
            refuseIf(tlsOptions && !https, "the TLS options need an https URL in --from");
            String host = parts.group(2) + (parts.group(2).matches(".*:\\d+") ? "" : https ? ":443" : ":80");
            String authorities = given(ca, "CONSUL_CACERT");
            if (https && authorities == null && given(null, "CONSUL_CAPATH") != null) {
                throw usage(
                        "CONSUL_CAPATH is not supported: put the certificates into one file, and give --from-cacert");
            }
            TlsOptions options = new TlsOptions(
                    "--from-",
                    authorities,
                    given(certificate, "CONSUL_CLIENT_CERT"),
                    given(key, "CONSUL_CLIENT_KEY"),
                    !isOn("CONSUL_HTTP_SSL_VERIFY", true));
            HttpCall.Client client = new HttpCall.Client(
                    https ? options.credentials() : null, given(serverName, "CONSUL_TLS_SERVER_NAME"), headers());
            StoreEndpoint endpoint = parse("--from: ", () -> StoreEndpoint.parse((https ? "https://" : "") + host));
            return new ConsulApi(
                    "Consul", client, endpoint, Objects.requireNonNullElse(parts.group(3), ""), datacenter);
        }

        private Map<String, String> headers() {
            Map<String, String> headers = new TreeMap<>();
            String file = consulToken != null && tokenFile == null ? null : given(tokenFile, "CONSUL_HTTP_TOKEN_FILE");
            String secret =
                    file != null ? PasswordFile.read(Path.of(file)).strip() : given(consulToken, "CONSUL_HTTP_TOKEN");
            if (secret != null) {
                refuseIf(!secret.matches("[!-~]+"), "the token of Consul is not one word: use its SecretID");
                headers.put("X-Consul-Token", secret);
            }
            String login = given(null, "CONSUL_HTTP_AUTH");
            if (login != null) {
                byte[] bytes = (login.contains(":") ? login : login + ":").getBytes(StandardCharsets.UTF_8);
                headers.put("Authorization", "Basic " + Base64.getEncoder().encodeToString(bytes));
            }
            return headers;
        }
    }
}
