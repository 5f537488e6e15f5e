package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.AgentConfig.Cluster;
import dev.rollcall.agent.server.config.AgentConfig.Listen;
import dev.rollcall.agent.server.config.ConfiguredRole;
import dev.rollcall.agent.server.config.UnixSocketUrl;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.agent.transport.tls.TlsSettings.KeyFiles;
import dev.rollcall.agent.transport.tls.TlsSettings.Verification;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.Values;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses the TLS flags and reads their files. Certificates and restrictions that would have no effect are refused, so that a
 * port is never less secure than configured.
 */
final class TlsFlags {
    private static final List<String> VERSIONS = List.of("TLS1.2", "TLS1.3");
    private static final List<String> TLS_1_3_SUITES =
            List.of("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384", "TLS_CHACHA20_POLY1305_SHA256");
    /** Names that etcd accepts without their last part. */
    private static final Set<String> SHORT_SUITES =
            Set.of("TLS_ECDHE_RSA_WITH_CHACHA20_POLY1305", "TLS_ECDHE_ECDSA_WITH_CHACHA20_POLY1305");

    /** Files of {@code --certs-dir}. */
    private static final Map<Flag, String> FILES = Map.of(
            Flag.CERT_FILE, "server.crt",
            Flag.KEY_FILE, "server.key",
            Flag.TRUSTED_CA_FILE, "ca.crt",
            Flag.JOIN_CA_FILE, "ca.crt",
            Flag.PEER_CERT_FILE, "peer.crt",
            Flag.PEER_KEY_FILE, "peer.key",
            Flag.PEER_TRUSTED_CA_FILE, "peer-ca.crt");

    private static final Port CLIENT_PORT = new Port(
            "client port",
            "--listen-client-urls",
            Flag.CERT_FILE,
            Flag.KEY_FILE,
            Flag.TRUSTED_CA_FILE,
            Flag.CLIENT_CERT_AUTH,
            Flag.CLIENT_CERT_ALLOWED_CN,
            Flag.CLIENT_CERT_ALLOWED_HOSTNAME,
            Flag.CLIENT_CRL_FILE,
            Flag.AUTO_TLS);
    private static final Port PEER_PORT = new Port(
            "peer port",
            "the peer URLs",
            Flag.PEER_CERT_FILE,
            Flag.PEER_KEY_FILE,
            Flag.PEER_TRUSTED_CA_FILE,
            Flag.PEER_CLIENT_CERT_AUTH,
            Flag.PEER_CERT_ALLOWED_CN,
            Flag.PEER_CERT_ALLOWED_HOSTNAME,
            Flag.PEER_CRL_FILE,
            Flag.PEER_AUTO_TLS);

    private final Settings settings;
    private final List<String> warnings;
    private final TlsSettings.Protocols protocols;
    private final Duration validity;

    /** The flags of one port. */
    private record Port(
            String name,
            String urls,
            Flag cert,
            Flag key,
            Flag ca,
            Flag certAuth,
            Flag allowedNames,
            Flag allowedHosts,
            Flag crl,
            Flag auto) {
        /** The flags that restrict which clients may connect. */
        Stream<Flag> restrictions() {
            return Stream.of(ca, certAuth, allowedNames, allowedHosts, crl);
        }
    }

    /** @param warnings receives the warnings to log at startup */
    TlsFlags(Settings settings, List<String> warnings) throws ConfigException {
        this.settings = settings;
        this.warnings = warnings;
        this.protocols = protocols();
        this.validity = Duration.ofDays(365L * settings.number(Flag.SELF_SIGNED_CERT_VALIDITY, 1, 1, 100));
    }

    /**
     * Reads the TLS flags.
     *
     * @param name of the member
     * @param role of the agent; the peer URLs of {@link ConfiguredRole#AUTO} are not known yet
     * @param firstStart whether the cluster flags apply
     */
    AgentConfig.Tls read(String name, ConfiguredRole role, boolean firstStart, Listen listen, Cluster cluster)
            throws ConfigException {
        List<String> join = cluster.join();
        List<HttpUrl> clientUrls = Stream.of(listen.clientUrls(), listen.httpUrls(), listen.metricsUrls())
                .flatMap(List::stream)
                .toList();
        if (listen.metricsUrls().stream().anyMatch(HttpUrl::tls)
                && keyFiles(Flag.CERT_FILE, Flag.KEY_FILE) == null
                && !isOn(Flag.AUTO_TLS)) {
            throw new ConfigException(
                    "client TLS key/cert (--cert-file, --key-file) must be provided for metrics secure url "
                            + listen.metricsUrls());
        }
        boolean servesTls = clientUrls.stream().anyMatch(HttpUrl::tls)
                || listen.clientSockets().stream().anyMatch(UnixSocketUrl::tls);
        if (!servesTls && !join.isEmpty()) {
            requireUnset(
                    Stream.of(Flag.CERT_FILE),
                    "is for a client port with https://: for --join, use --client-cert-file");
        }
        TlsCredentials clients = port(CLIENT_PORT, null, clientUrls, listen.clientSockets(), false);
        // A client agent serves the processes beside it, which need no certificates.
        warnOfPlainText(
                CLIENT_PORT,
                Stream.concat(listen.clientUrls().stream(), listen.httpUrls().stream())
                        .filter(url -> join.isEmpty() || !HostAddress.isLoopback(url.host())));
        AgentConfig.Tls tls = new AgentConfig.Tls(
                clients,
                (clients != null && isOn(Flag.CLIENT_CERT_AUTH)) || settings.has(Flag.CERTS_DIR),
                members(clients != null, join),
                role == ConfiguredRole.CLIENT ? null : peers(name, firstStart && role == ConfiguredRole.VOTER, cluster),
                !isOn(Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION));
        if (tls.all().isEmpty()) {
            requireUnset(
                    Stream.of(Flag.CERTS_DIR),
                    "has no effect: no URL begins with https://; write that scheme in --listen-client-urls, or remove this flag");
        }
        return tls;
    }

    /** Returns the TLS of an agent with an identity. A voter that moves from an outside authority also has those files. */
    AgentConfig.Tls of(AgentConfig.Enrolled enrolled, String name, ConfiguredRole role, Listen listen, Cluster cluster)
            throws ConfigException {
        OwnIdentity identity = enrolled.identity();
        AgentConfig.Tls files = TrustFlags.hasOutsideTls(settings)
                ? read(name, role, false, listen, cluster)
                : new AgentConfig.Tls(null, false, null, null, false);
        boolean voter = role != ConfiguredRole.CLIENT;
        boolean servesTls = voter
                || listen.clientSockets().stream().anyMatch(UnixSocketUrl::tls)
                || Stream.of(listen.clientUrls(), listen.httpUrls(), listen.metricsUrls())
                        .flatMap(List::stream)
                        .anyMatch(HttpUrl::tls);
        return new AgentConfig.Tls(
                servesTls
                        ? load(() -> identity.credentials(
                                CLIENT_PORT.name(), ClusterTls.Use.CLIENT_PORT, protocols, files.clients()))
                        : null,
                files.userNames(),
                files.members() != null
                        ? files.members()
                        : load(() -> identity.credentials(
                                "connections to members", ClusterTls.Use.TO_VOTERS, protocols, null)),
                voter
                        ? load(() ->
                                identity.credentials(PEER_PORT.name(), ClusterTls.Use.PEERS, protocols, files.peers()))
                        : null,
                false);
    }

    /** Warns of URLs that need no certificate although others of the port do. */
    private void warnOfPlainText(Port port, Stream<HttpUrl> urls) throws ConfigException {
        if (needsCertificates(port)) {
            urls.filter(url -> !url.tls())
                    .forEach(url -> warnings.add(
                            url + " is not encrypted and accepts connections without a certificate: use https"));
        }
    }

    private boolean needsCertificates(Port port) throws ConfigException {
        return file(port.ca()) != null || isOn(port.certAuth());
    }

    /** The URLs of a later start are those of the store, which the peer port checks. */
    private @Nullable TlsCredentials peers(String name, boolean firstStart, Cluster cluster) throws ConfigException {
        List<HttpUrl> urls = new ArrayList<>(cluster.listenPeerUrls());
        if (firstStart) {
            urls.addAll(cluster.bootstrap().initialCluster().getOrDefault(name, List.of()));
            // Only a running cluster needs http and certificates together, while its members change to TLS.
            if (!cluster.bootstrap().existing() && needsCertificates(PEER_PORT)) {
                for (HttpUrl url : urls) {
                    if (!url.tls() && !HostAddress.isLoopback(url.host())) {
                        throw new ConfigException(
                                "the peer URL " + url + " would accept members without the certificates"
                                        + " that are configured: write https:// in all peer URLs");
                    }
                }
            }
        }
        KeyFiles client = keyFiles(Flag.PEER_CLIENT_CERT_FILE, Flag.PEER_CLIENT_KEY_FILE);
        var initial = cluster.bootstrap().initialCluster().values().stream().flatMap(List::stream);
        boolean anyTls = Stream.concat(urls.stream(), initial).anyMatch(HttpUrl::tls);
        TlsCredentials peers = port(PEER_PORT, client, urls, List.of(), !firstStart || anyTls);
        if (peers == null) {
            requireUnset(
                    Stream.of(Flag.PEER_CLIENT_CERT_FILE),
                    "has no effect: add --peer-cert-file and https:// peer URLs, or remove it");
        }
        return peers;
    }

    /**
     * Reads the certificates of a port.
     *
     * @param client certificate for opened connections; null for that of the port
     * @param urls that it listens at
     * @param sockets that it also listens at
     * @param unknownUrls whether there may be others
     */
    private @Nullable TlsCredentials port(
            Port port, @Nullable KeyFiles client, List<HttpUrl> urls, List<UnixSocketUrl> sockets, boolean unknownUrls)
            throws ConfigException {
        Object https = Stream.concat(
                        urls.stream().filter(HttpUrl::tls), sockets.stream().filter(UnixSocketUrl::tls))
                .findFirst()
                .orElse(null);
        if (https == null && !unknownUrls) {
            requireUnset(
                    Stream.concat(Stream.of(port.cert(), port.key(), port.auto()), port.restrictions()),
                    "has no effect: no URL of the " + port.name() + " begins with https://; write that scheme in "
                            + port.urls() + ", or remove the TLS flags of this port");
            return null;
        }
        KeyFiles own = keyFiles(port.cert(), port.key());
        boolean auto = isOn(port.auto());
        if (own == null && !auto) {
            if (https != null) {
                throw new ConfigException(https + " needs a certificate: add " + port.cert() + " and " + port.key()
                        + ", or " + port.auto() + " for tests");
            }
            requireUnset(
                    port.restrictions(),
                    "has no effect without " + port.cert() + ": add that flag, or remove this one");
            return null;
        }
        if (own == null) {
            String why = "contradicts " + port.auto() + ", which verifies nothing: use " + port.cert() + " instead";
            requireUnset(port.restrictions(), why);
            return load(() -> TlsCredentials.selfSigned(
                    port.name(), urls.stream().map(HttpUrl::host).distinct().toList(), validity, protocols));
        }
        String ca = file(port.ca());
        if (ca == null) {
            // The system's authorities sign a certificate for any owner of a domain.
            requireUnset(port.restrictions(), "needs the authority that signs the certificates: add " + port.ca());
        }
        Verification verification =
                new Verification(ca != null, true, names(port.allowedNames()), names(port.allowedHosts()));
        if (!verification.allowedNames().isEmpty()) {
            requireUnset(Stream.of(port.allowedHosts()), "contradicts " + port.allowedNames() + ": use one of them");
        }
        TlsSettings.Files files = new TlsSettings.Files(own, client, ca, file(port.crl()));
        return load(() -> TlsCredentials.of(port.name(), new TlsSettings(files, verification, protocols)));
    }

    /**
     * Certificates for connections to the client port of members. A voter only reads their status there, without
     * credentials, so without a CA file it accepts any certificate.
     */
    private @Nullable TlsCredentials members(boolean servesTls, List<String> join) throws ConfigException {
        boolean joinsTls = join.stream().anyMatch(url -> url.startsWith("https://"));
        String needsJoin = "has no effect: write https:// in --join, or remove it";
        if (!joinsTls) {
            requireUnset(Stream.of(Flag.JOIN_CA_FILE), needsJoin);
        }
        KeyFiles client = keyFiles(Flag.CLIENT_CERT_FILE, Flag.CLIENT_KEY_FILE);
        if (!joinsTls && !servesTls) {
            requireUnset(Stream.of(Flag.CLIENT_CERT_FILE), needsJoin);
            return null;
        }
        String ca = file(join.isEmpty() ? Flag.TRUSTED_CA_FILE : Flag.JOIN_CA_FILE);
        KeyFiles certificate = client == null ? keyFiles(Flag.CERT_FILE, Flag.KEY_FILE) : client;
        Verification verification = ca == null && join.isEmpty() ? Verification.NONE : Verification.OF_SERVERS;
        TlsSettings tls = new TlsSettings(new TlsSettings.Files(null, certificate, ca, null), verification, protocols);
        return load(() -> TlsCredentials.of("connections to members", tls));
    }

    interface Loader {
        TlsCredentials load() throws IOException;
    }

    static TlsCredentials load(Loader loader) throws ConfigException {
        try {
            return loader.load();
        } catch (IOException e) {
            throw new ConfigException("TLS: " + e.getMessage());
        }
    }

    private void requireUnset(Stream<Flag> flags, String why) throws ConfigException {
        for (Flag flag : flags.toList()) {
            settings.refuseIfAsked(flag, why);
        }
    }

    private boolean isOn(Flag flag) throws ConfigException {
        return settings.bool(flag, false);
    }

    private @Nullable String file(Flag flag) {
        String directory = settings.text(Flag.CERTS_DIR);
        String name = FILES.get(flag);
        if (settings.has(flag) || directory == null || name == null) {
            return settings.text(flag);
        }
        // The key of the voters' client port does not belong on other hosts.
        boolean ofAgent = name.startsWith("server.")
                && settings.has(Flag.JOIN)
                && !Files.exists(Path.of(directory, "server.key"))
                && Files.exists(Path.of(directory, "agent.crt"));
        return Path.of(directory, ofAgent ? name.replace("server", "agent") : name)
                .toString();
    }

    private List<String> names(Flag flag) {
        String names = file(flag);
        return names == null ? List.of() : Values.list(names);
    }

    private @Nullable KeyFiles keyFiles(Flag certificate, Flag key) throws ConfigException {
        String certificateFile = file(certificate);
        String keyFile = file(key);
        if (certificateFile == null && keyFile == null) {
            return null;
        }
        if (certificateFile == null || keyFile == null) {
            throw new ConfigException(certificate + " and " + key + " need each other");
        }
        return new KeyFiles(certificateFile, keyFile);
    }

    private TlsSettings.Protocols protocols() throws ConfigException {
        int min = version(Flag.TLS_MIN_VERSION, 0);
        int max = version(Flag.TLS_MAX_VERSION, 1);
        if (min > max) {
            throw new ConfigException("--tls-min-version is higher than --tls-max-version");
        }
        List<String> versions = new ArrayList<>();
        for (int version = max; version >= min; version--) {
            versions.add(VERSIONS.get(version).replace("TLS", "TLSv"));
        }
        List<String> suites = new ArrayList<>(names(Flag.CIPHER_SUITES));
        suites.replaceAll(suite -> SHORT_SUITES.contains(suite) ? suite + "_SHA256" : suite);
        if (!suites.isEmpty()) {
            requireSupported(suites);
            if (min == 1) {
                throw new ConfigException("--cipher-suites has no effect with TLS 1.3 only: remove it");
            }
            if (max == 1) {
                suites.addAll(TLS_1_3_SUITES);
            }
        }
        return new TlsSettings.Protocols(versions, suites);
    }

    private int version(Flag flag, int defaultValue) throws ConfigException {
        return settings.value(
                flag, defaultValue, text -> VERSIONS.indexOf(Values.word(text, VERSIONS.toArray(String[]::new))));
    }

    private static void requireSupported(List<String> suites) throws ConfigException {
        Set<String> supported = TlsCredentials.supportedCipherSuites();
        for (String suite : suites) {
            if (!supported.contains(suite)) {
                String choices = supported.stream()
                        .filter(name -> name.startsWith("TLS_"))
                        .sorted()
                        .collect(Collectors.joining(", "));
                throw new ConfigException("--cipher-suites: '" + suite + "' is not supported: use some of " + choices);
            }
        }
    }
}
