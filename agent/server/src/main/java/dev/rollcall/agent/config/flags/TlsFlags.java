package dev.rollcall.agent.config.flags;

import dev.rollcall.agent.base.ConfigException;
import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.base.Values;
import dev.rollcall.agent.base.net.HostAddress;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.config.AgentConfig.Cluster;
import dev.rollcall.agent.config.AgentConfig.Listen;
import dev.rollcall.agent.config.ConfiguredRole;
import dev.rollcall.agent.config.UnixSocketUrl;
import dev.rollcall.agent.tls.TlsCredentials;
import dev.rollcall.agent.tls.TlsSettings;
import dev.rollcall.agent.tls.TlsSettings.KeyFiles;
import dev.rollcall.agent.tls.TlsSettings.Verification;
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
 * Parses the TLS flags and reads their files. As in etcd, the flags of a port without an https URL cause a warning. Other
 * settings that would have no effect are refused, so that an encrypted port is never less secure than configured.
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
        TlsCredentials clients = port(CLIENT_PORT, null, clientUrls, listen.clientSockets(), false);
        // A client agent serves the processes beside it, which need no certificates.
        warnOfPlainText(
                CLIENT_PORT,
                Stream.concat(listen.clientUrls().stream(), listen.httpUrls().stream())
                        .filter(url -> join.isEmpty() || !HostAddress.isLoopback(url.host())));
        boolean voter = role == ConfiguredRole.VOTER;
        AgentConfig.Tls tls = new AgentConfig.Tls(
                clients,
                (clients != null && isOn(Flag.CLIENT_CERT_AUTH)) || settings.has(Flag.CERTS_DIR),
                members(clients != null, join),
                role == ConfiguredRole.CLIENT ? null : peers(name, voter, firstStart && voter, cluster),
                !isOn(Flag.PEER_SKIP_CLIENT_SAN_VERIFICATION));
        if (tls.all().isEmpty()) {
            requireUnset(Stream.of(Flag.CERTS_DIR), "has no effect: no URL begins with https://");
        }
        return tls;
    }

    /** Warns of URLs that need no certificate although others of the port do. */
    private void warnOfPlainText(Port port, Stream<HttpUrl> urls) throws ConfigException {
        if (file(port.ca()) != null || isOn(port.certAuth())) {
            urls.filter(url -> !url.tls())
                    .forEach(url -> warnings.add(
                            url + " is not encrypted and accepts connections without a certificate: use https"));
        }
    }

    /** The URLs of a later start are those of the store, which the peer port checks. */
    private @Nullable TlsCredentials peers(String name, boolean voter, boolean firstStart, Cluster cluster)
            throws ConfigException {
        List<HttpUrl> urls = new ArrayList<>(cluster.listenPeerUrls());
        if (firstStart) {
            urls.addAll(cluster.bootstrap().initialCluster().getOrDefault(name, List.of()));
            warnOfPlainText(PEER_PORT, urls.stream());
        }
        KeyFiles client = keyFiles(Flag.PEER_CLIENT_CERT_FILE, Flag.PEER_CLIENT_KEY_FILE);
        var initial = cluster.bootstrap().initialCluster().values().stream().flatMap(List::stream);
        boolean anyTls = Stream.concat(urls.stream(), initial).anyMatch(HttpUrl::tls);
        try {
            return port(PEER_PORT, client, urls, List.of(), !firstStart || anyTls);
        } catch (ConfigException e) {
            if (firstStart || anyTls || !voter || settings.has(Flag.CERTS_DIR)) {
                throw e;
            }
            // The flags of a first start must work again. The peer port refuses a stored https URL without a
            // certificate.
            warnings.add("the peer port has no certificate, and works only with http:// URLs: " + e.line());
            return null;
        }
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
            warnIfSet(
                    Stream.concat(Stream.of(port.cert(), port.key(), port.auto()), port.restrictions()),
                    "has no effect: no URL of the " + port.name() + " begins with https://");
            return null;
        }
        KeyFiles own = keyFiles(port.cert(), port.key());
        boolean auto = isOn(port.auto());
        if (own == null && !auto) {
            if (https != null) {
                throw new ConfigException(https + " needs a certificate: add " + port.cert() + " and " + port.key()
                        + ", or " + port.auto() + " for tests");
            }
            requireUnset(port.restrictions(), "has no effect without " + port.cert());
            return null;
        }
        if (own == null) {
            String why = "contradicts " + port.auto() + ", which verifies nothing: use " + port.cert() + " instead";
            requireUnset(port.restrictions(), why);
            return load(() -> TlsCredentials.selfSigned(
                    port.name(), urls.stream().map(HttpUrl::host).distinct().toList(), validity, protocols));
        }
        if (auto) {
            warnings.add(port.auto() + " is ignored because of " + port.cert());
        }
        String ca = file(port.ca());
        boolean verifiesClients = ca != null || isOn(port.certAuth());
        if (!verifiesClients) {
            requireUnset(port.restrictions(), "has no effect without " + port.ca());
        } else if (ca == null) {
            warnings.add(port.certAuth() + " without " + port.ca()
                    + " accepts all certificates that the CAs of the system have signed");
        }
        Verification verification =
                new Verification(verifiesClients, true, names(port.allowedNames()), names(port.allowedHosts()));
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
        if (join.isEmpty()) {
            settings.refuse(Flag.JOIN_CA_FILE, "has no effect without --join");
        }
        boolean joinsTls = join.stream().anyMatch(url -> url.startsWith("https://"));
        KeyFiles client = keyFiles(Flag.CLIENT_CERT_FILE, Flag.CLIENT_KEY_FILE);
        if (!joinsTls && !servesTls) {
            String why = "has no effect: no URL begins with https://";
            if (!join.isEmpty()) {
                requireUnset(Stream.of(Flag.CLIENT_CERT_FILE, Flag.JOIN_CA_FILE), why);
            }
            warnIfSet(Stream.of(Flag.CLIENT_CERT_FILE), why);
            return null;
        }
        if (!servesTls && client == null) {
            String why = "is for a client port with https://: for --join, use --client-cert-file";
            requireUnset(Stream.of(Flag.CERT_FILE), why);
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
        List<String> origins = originsOfSet(flags);
        if (!origins.isEmpty()) {
            throw new ConfigException(origins.get(0) + " " + why);
        }
    }

    private void warnIfSet(Stream<Flag> flags, String why) throws ConfigException {
        originsOfSet(flags).forEach(origin -> warnings.add(origin + " " + why));
    }

    private List<String> originsOfSet(Stream<Flag> flags) throws ConfigException {
        List<String> origins = new ArrayList<>();
        for (Flag flag : flags.toList()) {
            Settings.Setting given = settings.get(flag);
            if (given != null && (!flag.bool() || isOn(flag))) {
                origins.add(given.origin());
            }
        }
        return origins;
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
