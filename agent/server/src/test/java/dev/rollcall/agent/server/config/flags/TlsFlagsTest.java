package dev.rollcall.agent.server.config.flags;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.UnixSocketUrl;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.http.ClientAuth;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TlsFlagsTest {
    private static final String CLIENT = " --listen-client-urls https://a:1 --cert-file DIR/s.crt --key-file DIR/s.key";
    private static final String PEER =
            " --initial-cluster default=https://a:2 --peer-cert-file DIR/s.crt --peer-key-file DIR/s.key";

    @TempDir
    private static Path directory;

    @BeforeAll
    static void issue() throws IOException {
        Validity validity = Validity.of(Duration.ofDays(1));
        CertificateDirectory clients = CertificateDirectory.open(directory, "ca", validity);
        clients.issue("s", null, Use.PEER, List.of("a"), validity);
        clients.issue("server", null, Use.PEER, List.of("a"), validity);
        CertificateDirectory.open(directory, "peer-ca", validity).issue("peer", null, Use.PEER, List.of("a"), validity);
        Files.writeString(directory.resolve("empty"), "");
    }

    private static AgentConfig load(String line) throws ConfigException {
        return ConfigLoader.load(
                line.strip().replace("DIR", directory.toString()).split(" ", -1), Map.of("HOSTNAME", "h"));
    }

    @Test
    void readsCertificatesOfBothPorts() throws ConfigException {
        AgentConfig.Tls tls =
                load(CLIENT + PEER + " --trusted-ca-file DIR/ca.crt").tls();
        assertTrue(verifiesClients(tls.clients()), "as in etcd, a CA file is enough");
        assertFalse(tls.userNames());
        assertFalse(verifiesClients(tls.peers()));
        assertTrue(tls.peerAddresses());
        assertEquals(3, tls.all().size());
        assertTrue(load(CLIENT + " --trusted-ca-file DIR/ca.crt --client-cert-auth")
                .tls()
                .userNames());
    }

    @Test
    void acceptsHttpAndHttpsAtTheSameAddress() throws ConfigException {
        assertEquals(
                List.of(new HttpUrl("a", 1, true), new HttpUrl("a", 1)),
                load(CLIENT.replace("https://a:1", "https://a:1,http://a:1") + " --insecure")
                        .listen()
                        .clientUrls());
    }

    @Test
    void createsCertificatesForAutoTls() throws ConfigException {
        AgentConfig.Tls tls = load("--auto-tls --listen-client-urls https://a:1 --peer-auto-tls --initial-cluster"
                        + " default=https://a:2 --self-signed-cert-validity 2")
                .tls();
        assertTrue(Objects.requireNonNull(tls.clients()).daysUntilExpiry() > 729);
        assertFalse(verifiesClients(tls.peers()));
    }

    @Test
    void clientAgentNeedsOnlyTheCaOfTheMembers() throws ConfigException {
        AgentConfig config = load("--join https://a:1,b:2 --join-ca-file DIR/ca.crt");
        assertEquals(List.of("https://a:1", "b:2"), config.cluster().join());
        assertNotNull(config.tls().members());
        assertNull(config.tls().clients());
        assertNull(load("--join a:1").tls().members());
    }

    /** At a later start the URLs are those of the store, which the peer port checks. */
    @Test
    void acceptsPeerCertificateWhileTheUrlsAreUnknown() throws IOException, ConfigException {
        Path data = Files.createDirectories(directory.resolve("data"));
        Files.writeString(data.resolve("log.db"), "");
        Files.writeString(data.resolve("state-1.db"), "");
        String flags = "--data-dir DIR/data --peer-cert-file DIR/s.crt --peer-key-file DIR/s.key";
        assertNotNull(load(flags).tls().peers());
        assertNotNull(
                load(flags + " --initial-cluster default=http://a:2").tls().peers(), "the flag is ignored");
    }

    @Test
    void unixSocketsCanHaveTls() throws ConfigException {
        AgentConfig config = load(CLIENT.replace("https://a:1", "unixs:///run/s"));
        assertEquals(List.of(new UnixSocketUrl("/run/s", true)), config.listen().clientSockets());
        assertNotNull(config.tls().clients());
        assertNotNull(load("--auto-tls --listen-client-urls unixs://s").tls().clients());
    }

    @Test
    void directoryIsTheDefaultOfAllFiles() throws ConfigException {
        AgentConfig.Tls tls =
                load("--certs-dir DIR --listen-client-urls https://a:1 --initial-cluster default=https://a:2")
                        .tls();
        assertTrue(verifiesClients(tls.clients()));
        assertTrue(verifiesClients(tls.peers()));
        assertTrue(tls.userNames());
        assertEquals(
                List.of(new HttpUrl("localhost", 2379, true)),
                load("--certs-dir DIR").listen().clientUrls());
    }

    @Test
    void clientAgentsHaveTheDefaultUrlOfMembers() throws ConfigException {
        AgentConfig agent = load("--certs-dir DIR --join https://a:1");
        assertEquals(
                List.of(new HttpUrl("localhost", 2379, true)), agent.listen().clientUrls());
        assertTrue(verifiesClients(agent.tls().clients()));
        assertTrue(Objects.requireNonNull(agent.tls().members()).daysUntilExpiry() > 0, "presents a certificate");
        AgentConfig open = load("--certs-dir DIR --join https://a:1 --listen-client-urls http://localhost:2379");
        assertNull(open.tls().clients());
        assertEquals(List.of(), open.log().warnings(), "processes on the same host need no certificate");
    }

    @Test
    void warnsOfPortsThatNeedNoCertificate() throws ConfigException {
        String warning = " is not encrypted and accepts connections without a certificate: use https";
        assertEquals(
                List.of("http://a:1" + warning, "http://a:3" + warning),
                load(CLIENT.replace("https://a:1", "https://a:1,http://a:1")
                                + " --trusted-ca-file DIR/ca.crt --listen-client-http-urls http://a:3 --insecure")
                        .log()
                        .warnings()
                        .stream()
                        .filter(line -> line.contains("certificate"))
                        .toList());
        assertEquals(
                List.of(), load(CLIENT + " --trusted-ca-file DIR/ca.crt").log().warnings());
        assertNotNull(load(
                "--certs-dir DIR --initial-cluster default=http://a:2 --initial-cluster-state existing --insecure"));
    }

    @ParameterizedTest
    @CsvSource({
        "--cert-file DIR/s.crt --key-file DIR/s.key",
        "--cert-file missing",
        "--auto-tls",
        "--trusted-ca-file DIR/ca.crt",
        "--client-cert-auth",
        "--client-cert-file DIR/s.crt --client-key-file DIR/s.key",
        "--peer-cert-file DIR/s.crt --peer-key-file DIR/s.key",
        "--peer-auto-tls",
        "--peer-client-cert-file DIR/s.crt --peer-client-key-file DIR/s.key",
        "--join-ca-file DIR/ca.crt",
        "--join-ca-file DIR/ca.crt --join a:1 --certs-dir DIR",
        "--peer-crl-file x"
    })
    void refusesFlagsForAPortWithoutHttps(String line) {
        String error = assertThrows(ConfigException.class, () -> load(line)).line();
        assertTrue(error.startsWith(line.split(" ", 2)[0] + " has no effect") && error.contains("https://"), error);
    }

    @Test
    void memberWithHttpUsesItsCertificateForMembersWithHttps() throws ConfigException {
        assertNotNull(load(PEER.replace("default=", "default=http://b:2,other="))
                .tls()
                .peers());
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "--listen-client-urls https://a:1|https://a:1 needs a certificate: add --cert-file and --key-file, or --auto-tls for tests",
                "--listen-client-urls unixs:///s|unixs:///s needs a certificate: add --cert-file and --key-file, or --auto-tls for tests",
                "--listen-metrics-urls https://a:1|client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url [https://a:1]",
                "--initial-cluster default=https://a:1|https://a:1 needs a certificate: add --peer-cert-file and --peer-key-file, or --peer-auto-tls for tests",
                "--join https://a:1 --cert-file DIR/s.crt --key-file DIR/s.key|--cert-file is for a client port with https://: for --join, use --client-cert-file",
                "--listen-client-urls https://a:1 --cert-file x|--cert-file and --key-file need each other",
                "--certs-dir DIR --listen-client-urls http://a:1|--certs-dir has no effect: no URL begins with https://; write that scheme in --listen-client-urls, or remove this flag",
                "--certs-dir DIR --initial-cluster default=http://a:2|the peer URL http://a:2 would accept members without the certificates that are configured: write https:// in all peer URLs",
                "CLIENT --client-cert-auth|--client-cert-auth needs the authority that signs the certificates: add --trusted-ca-file",
                "--listen-client-urls https://a:1 --auto-tls --client-cert-auth|--client-cert-auth contradicts --auto-tls, which verifies nothing: use --cert-file instead",
                "CLIENT --client-crl-file DIR/x|--client-crl-file needs the authority that signs the certificates: add --trusted-ca-file",
                "CLIENT --trusted-ca-file DIR/ca.crt --client-cert-allowed-cn a --client-cert-allowed-hostname b|--client-cert-allowed-hostname contradicts --client-cert-allowed-cn: use one of them",
                "CLIENT --trusted-ca-file DIR/none|TLS: cannot read DIR/none: it does not exist",
                "CLIENT --trusted-ca-file DIR/empty|TLS: cannot use DIR/empty: there is no PEM certificate in it (-----BEGIN CERTIFICATE-----)",
                "CLIENT --tls-min-version TLS1.3 --tls-max-version TLS1.2|--tls-min-version is higher than --tls-max-version",
                "CLIENT --tls-min-version TLS1.1|--tls-min-version: 'TLS1.1' is not one of TLS1.2, TLS1.3",
                "CLIENT --tls-min-version TLS1.3 --cipher-suites TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256|--cipher-suites has no effect with TLS 1.3 only: remove it",
                "--join a:1 --peer-auto-tls|--peer-auto-tls contradicts --join: a client agent has no store; drop one of the two"
            })
    void refusesToBeLessSecureThanConfigured(String line, String message) {
        ConfigException error = assertThrows(ConfigException.class, () -> load(line.replace("CLIENT", CLIENT.strip())));
        assertEquals(message.replace("DIR", directory.toString()), error.line());
    }

    @Test
    void errorListsTheCipherSuites() throws ConfigException {
        String error = assertThrows(ConfigException.class, () -> load(CLIENT + " --cipher-suites RC4"))
                .line();
        assertTrue(error.contains("'RC4' is not supported: use some of TLS_"), error);
        assertNotNull(load(CLIENT + " --cipher-suites TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305"));
    }

    private static boolean verifiesClients(@Nullable TlsCredentials port) {
        return Objects.requireNonNull(port).serverOptions().getClientAuth() == ClientAuth.REQUIRED;
    }
}
