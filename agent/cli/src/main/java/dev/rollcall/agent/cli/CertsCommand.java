package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.AuthorityRecord;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "certs",
        description =
                "Shows or replaces the authority of a cluster that --init has founded, or creates certificates as files.",
        subcommands = {CertsCommand.Ca.class, RotateCommand.class, CertsCommand.Init.class},
        footer = {"", "Example: rollcall certs ca > ca.crt"})
final class CertsCommand {
    @Command(
            name = "ca",
            description =
                    "Prints the certificate with which other programs verify the voters. During a rotation there are two.",
            footer = {"", "Example: rollcall certs ca > ca.crt"})
    static final class Ca extends RemoteCommand implements Runnable {
        @Override
        public void run() {
            SavedIdentity saved = identity();
            String pem = saved != null && !saved.isOperator()
                    ? saved.identity().roster().getAuthorities()
                    : describe().getAuthoritiesList().stream()
                            .filter(each -> !each.getRetired())
                            .map(AuthorityRecord::getCertificate)
                            .collect(Collectors.joining());
            printResult(JsonObject.of("certificates", pem), pem.strip());
        }
    }

    @Command(
            name = "init",
            description = {
                "Creates certificates for the client port, the peer port, client agents and users, and two certificate authorities: one for"
                        + " members only, so that no client can join the cluster.",
                "If the directory contains the authorities, those issue new certificates, which running agents use"
                        + " without a restart."
            },
            footer = {
                "",
                "Example: rollcall certs init --hosts 10.0.0.1,10.0.0.2,10.0.0.3 --users root,alice",
                "",
                "Keep ca.key and peer-ca.key secret, because they can create users and members. Agents do not need them."
            })
    static final class Init extends BaseCommand implements Runnable {
        private static final Duration CA_VALIDITY = Duration.ofDays(3_650);
        private static final String HOST = "[A-Za-z0-9*._-]+|([0-9a-fA-F]*:){2,}[0-9a-fA-F.]*";
        private static final List<String> LOCAL = List.of("localhost", "127.0.0.1", "::1");

        @Option(
                names = "--hosts",
                paramLabel = "HOST,..",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                required = true,
                description = "names and IP addresses of the members, as clients and other members use them")
        private List<String> hosts = new ArrayList<>();

        @Option(
                names = "--agent-hosts",
                paramLabel = "HOST,..",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                description = "names and IP addresses at which other hosts call client agents (default: none)")
        private List<String> agentHosts = new ArrayList<>();

        @Option(
                names = "--users",
                paramLabel = "NAME,..",
                split = Values.COMMA,
                splitSynopsisLabel = ",",
                hideParamSyntax = true,
                description = "common names of the client certificates (default: ${DEFAULT-VALUE})")
        private List<String> users = List.of("root");

        @Option(
                names = "--directory",
                paramLabel = "DIR",
                description = "where the files are written (default: ${DEFAULT-VALUE})")
        private Path directory = Path.of("certs");

        @Option(
                names = "--days",
                paramLabel = "N",
                description =
                        "validity of the certificates; that of the authorities is 10 years (default: ${DEFAULT-VALUE})")
        private int days = 365;

        @Override
        public void run() {
            Stream.concat(hosts.stream(), agentHosts.stream())
                    .forEach(host -> check(host, HOST, "a host name or IP address without a port"));
            for (String user : users) {
                check(user, "[A-Za-z0-9@._-]+", "a user name of letters, digits, '@', '.', '_' and '-'");
            }
            refuseIf(days < 1, "--days must be at least 1");
            List<String> names = withLocal(hosts);
            Validity validity = Validity.of(Duration.ofDays(days));
            try {
                var certificates = CertificateDirectory.open(directory, "ca", Validity.of(CA_VALIDITY));
                var peers = CertificateDirectory.open(directory, "peer-ca", Validity.of(CA_VALIDITY));
                print(certificates.caFile(), "certificate authority of the client port, for all agents and clients");
                print(peers.caFile(), "certificate authority of the peer port, for members only");
                // Members are also clients of each other's client port.
                print(certificates.issue("server", null, Use.PEER, names, validity), "client port");
                print(peers.issue("peer", null, Use.PEER, names, validity), "peer port");
                var ofAgents = certificates.issue("agent", null, Use.PEER, withLocal(agentHosts), validity);
                print(ofAgents, "client agents, which need only these and ca.crt");
                for (String user : users) {
                    print(certificates.issue("client-" + user, user, Use.CLIENT, List.of(), validity), "user " + user);
                }
            } catch (IOException e) {
                throw new CommandException("cannot create certificates: " + e.getMessage());
            }
        }

        private static List<String> withLocal(List<String> names) {
            return Stream.concat(names.stream(), LOCAL.stream()).distinct().toList();
        }

        private void check(String value, String pattern, String expected) {
            refuseIf(!value.matches(pattern), "'" + value + "' is not " + expected);
        }

        private void print(TlsSettings.KeyFiles files, String use) {
            print(files.certificate() + ", " + files.key(), use);
        }

        private void print(String files, String use) {
            out().println(files + ": " + use);
        }
    }
}
