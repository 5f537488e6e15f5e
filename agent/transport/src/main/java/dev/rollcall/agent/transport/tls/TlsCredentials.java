package dev.rollcall.agent.transport.tls;

import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.storage.api.UserNames;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/**
 * The certificates, keys, authorities and revocation list of one port or client. {@link #refresh} reads them again when the
 * content of a file has changed. New connections then use the new content, and open ones stay open. While a new file is
 * invalid, the last valid content stays in use. Thread-safe.
 */
public final class TlsCredentials {
    private static final Logger LOG = LoggerFactory.getLogger(TlsCredentials.class);
    /** A certificate is about to expire if less than this, or less than a third of its lifetime, is left. */
    private static final Duration EXPIRY_WARNING = Duration.ofDays(30);

    private static final Duration WARNING_INTERVAL = Duration.ofDays(1);
    private static final int MAX_FILE_MIB = 16;
    private static final String SESSION_KEY = "rollcall.clientName";
    /** An alert of the other side in the messages of BoringSSL and of the JDK. */
    private static final Pattern ALERT = Pattern.compile("(?:V[13]_ALERT_|fatal alert: )(\\w+)");
    /** Alerts with which TLS libraries refuse a certificate of an unknown authority. */
    private static final Set<String> UNTRUSTED = Set.of("unknown ca", "certificate unknown", "bad certificate");

    private final String name;
    private final TlsSettings settings;
    private final LoadedTls.Source source;
    private final ClientSSLOptions clientOptions;
    private final CurrentKeyManager clientKey;
    private final CertificateVerifier verifier;
    private final OpenConnections connections;

    /** Null unless the authority of a cluster issues the certificates. */
    private final ClusterTls.@Nullable Use use;

    private final @Nullable TlsCredentials outside;

    private volatile Predicate<String> revokedKeys = key -> false;

    private volatile LoadedTls loaded;
    private String lastFailure = "";
    private Instant nextWarning = Instant.EPOCH;

    private TlsCredentials(String name, TlsSettings settings, LoadedTls.Source source) throws IOException {
        this(name, settings, source, null, null);
    }

    private TlsCredentials(
            String name,
            TlsSettings settings,
            LoadedTls.Source source,
            ClusterTls.@Nullable Use use,
            @Nullable TlsCredentials outside)
            throws IOException {
        this.use = use;
        this.outside = outside;
        this.connections = new OpenConnections(name);
        this.name = name;
        this.settings = settings;
        this.source = source;
        this.loaded = source.load(null);
        this.clientKey = new CurrentKeyManager(() -> loaded.client());
        this.verifier = new CertificateVerifier(() -> loaded.trust(), settings.verification());
        this.clientOptions = new ClientSSLOptions()
                .setHostnameVerificationAlgorithm(settings.verification().servers() ? "HTTPS" : "");
        LoadedTls.setProtocols(clientOptions, settings.protocols());
        clientOptions.setTrustOptions(TrustOptions.wrap(verifier));
        if (loaded.client() != null) {
            clientOptions.setKeyCertOptions(KeyCertOptions.wrap(clientKey));
        }
    }

    /**
     * Reads the files.
     *
     * @param name of the port or client, for logs and metrics
     * @throws IOException if a file cannot be used; the message names it and is meant for the operator
     */
    public static TlsCredentials of(String name, TlsSettings settings) throws IOException {
        return new TlsCredentials(name, settings, current -> load(settings, current, TlsCredentials::read));
    }

    /** Like {@link #of(String, TlsSettings)}, with the content of the files by their names. */
    public static TlsCredentials of(String name, TlsSettings settings, Map<String, String> files) throws IOException {
        FileReader given = file -> files.getOrDefault(file, "").getBytes(StandardCharsets.ISO_8859_1);
        return new TlsCredentials(name, settings, current -> load(settings, current, given));
    }

    /** Creates a certificate for these hosts in memory, and a new one before it expires. Nothing is verified. */
    public static TlsCredentials selfSigned(
            String name, List<String> hosts, Duration validity, TlsSettings.Protocols protocols) throws IOException {
        TlsSettings settings = new TlsSettings(TlsSettings.Files.NONE, TlsSettings.Verification.NONE, protocols);
        return new TlsCredentials(name, settings, current -> {
            if (current != null && current.server() != null && !expiresSoon(current.server())) {
                return current;
            }
            KeyEntry entry = CertificateAuthority.selfSigned(hosts, CertificateAuthority.Validity.of(validity));
            return LoadedTls.of(settings, Map.of(), entry, entry, Trust.of(List.of(), List.of()), ClientAuth.NONE);
        });
    }

    /**
     * Creates the credentials of a holder in a cluster. {@link #refresh} applies another result of the supplier.
     *
     * @param outside those of the same port from files, while the cluster moves from an outside authority; otherwise null
     */
    public static TlsCredentials ofCluster(
            String name,
            ClusterTls.Use use,
            TlsSettings.Protocols protocols,
            Supplier<ClusterTls> holder,
            @Nullable TlsCredentials outside)
            throws IOException {
        TlsSettings settings = new TlsSettings(TlsSettings.Files.NONE, TlsSettings.Verification.OF_SERVERS, protocols);
        Supplier<@Nullable LoadedTls> files = () -> {
            if (outside != null) {
                outside.refresh();
            }
            return outside == null ? null : outside.loaded;
        };
        ClusterSource source =
                new ClusterSource(settings, use, holder, files, outside == null ? null : outside.verifier);
        return new TlsCredentials(name, settings, source, use, outside);
    }

    /** The cipher suites that servers and Vert.x clients can use, in the JDK's spelling. */
    public static Set<String> supportedCipherSuites() {
        if (OpenSsl.isAvailable()) {
            return OpenSsl.availableJavaCipherSuites();
        }
        try {
            return Set.of(SSLContext.getDefault().getSupportedSSLParameters().getCipherSuites());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Reads the files again if their content has changed; file times would miss a second change in one tick. Blocks. */
    public synchronized void refresh() {
        try {
            LoadedTls now = source.load(loaded);
            if (!now.equals(loaded)) {
                loaded = now;
                nextWarning = Instant.EPOCH;
                LOG.atLevel(use == null ? Level.INFO : Level.DEBUG).log("{}: using the new certificates", name);
            }
            connections.closeRevoked();
            lastFailure = "";
        } catch (IOException e) {
            String failure = String.valueOf(e.getMessage());
            if (!failure.equals(lastFailure)) {
                lastFailure = failure;
                LOG.error("{}: {}; the previous certificates stay in use", name, failure);
            }
        }
        if (Instant.now().isAfter(nextWarning)) {
            nextWarning = Instant.now().plus(WARNING_INTERVAL);
            expiring().forEach(this::warnOfExpiry);
        }
    }

    /**
     * Closes a connection as soon as the certificate of its client is revoked.
     *
     * @return the task to run when the connection has closed
     */
    public Runnable closeWhenRevoked(SSLSession session, Runnable close) {
        List<X509Certificate> chain = OpenConnections.chainOf(session);
        if (outside != null && outside.hasIssued(chain)) {
            return outside.closeWhenRevoked(session, close);
        }
        if (use != null && !chain.isEmpty()) {
            String key = HolderKey.fingerprint(chain.get(0));
            // A later connection stays, so that its calls can tell the reason.
            return revokedKeys.test(key) ? () -> {} : connections.add(close, () -> revokedKeys.test(key));
        }
        if (settings.files().crl() == null) {
            return () -> {};
        }
        List<BigInteger> serials =
                chain.stream().map(X509Certificate::getSerialNumber).toList();
        return connections.add(
                close, () -> serials.stream().anyMatch(loaded.trust().revoked()::contains));
    }

    private boolean hasIssued(List<X509Certificate> chain) {
        try {
            if (!chain.isEmpty() && settings.verification().clients()) {
                verifier.checkClientTrusted(
                        chain.toArray(X509Certificate[]::new),
                        chain.get(0).getPublicKey().getAlgorithm());
                return true;
            }
        } catch (CertificateException ofAnother) {
            // The store decides about its key.
        }
        return false;
    }

    /**
     * Returns whom the certificate of a client stands for: the fingerprint of its key in a cluster with an authority, and otherwise
     * its common name. Null if it stands for no one. It is determined once for a session.
     *
     * @param userNames whether a common name is the name of a user
     */
    public @Nullable String clientName(SSLSession session, boolean userNames) {
        if (session.getValue(SESSION_KEY) instanceof String known) {
            return known.isEmpty() ? null : known;
        }
        List<X509Certificate> chain = OpenConnections.chainOf(session);
        String name = null;
        if (!chain.isEmpty() && use != null && (outside == null || !outside.hasIssued(chain))) {
            name = HolderKey.fingerprint(chain.get(0));
        } else if (!chain.isEmpty() && userNames) {
            name = CertificateNames.commonName(chain.get(0));
            // No authority can claim the key of another.
            name = UserNames.isFingerprint(name) ? null : name;
        }
        session.putValue(SESSION_KEY, name == null ? "" : name);
        return name;
    }

    /** Returns the fingerprint of the outside certificate that this port still presents; empty if there is none. */
    public String outsideKey() {
        KeyEntry presented = outside == null ? null : outside.loaded.server();
        return presented == null ? "" : HolderKey.fingerprint(presented.chain().get(0));
    }

    /** Sets the test of fingerprints for {@link #closeWhenRevoked}. */
    public void followRevocations(Predicate<String> isRevoked) {
        revokedKeys = isRevoked;
    }

    /** Whether these are from {@link #ofCluster}. */
    public boolean isOfCluster() {
        return use != null;
    }

    private void warnOfExpiry(KeyEntry entry) {
        LOG.warn(
                "{}: the certificate of {} expires at {}: {}",
                name,
                entry.chain().get(0).getSubjectX500Principal(),
                entry.expiry(),
                use == null ? "replace its file, no restart is needed" : "it is renewed as soon as a voter responds");
    }

    /** Whether an own certificate has to be replaced soon, or has expired. */
    public boolean expiresSoon() {
        return expiring().findAny().isPresent();
    }

    private Stream<KeyEntry> expiring() {
        return loaded.ownKeys().distinct().filter(TlsCredentials::expiresSoon);
    }

    private static boolean expiresSoon(KeyEntry entry) {
        Duration lifetime = Duration.between(entry.chain().get(0).getNotBefore().toInstant(), entry.expiry());
        Duration left = Duration.between(Instant.now(), entry.expiry());
        return left.compareTo(EXPIRY_WARNING) < 0 && left.compareTo(lifetime.dividedBy(3)) < 0;
    }

    /** Name of the port or client. */
    public String name() {
        return name;
    }

    /** Days until the first own certificate expires; negative if one has expired, NaN if there is none. */
    public double daysUntilExpiry() {
        return loaded.ownKeys()
                .mapToDouble(
                        entry -> Duration.between(Instant.now(), entry.expiry()).toSeconds() / 86_400.0)
                .min()
                .orElse(Double.NaN);
    }

    /** Terminates TLS of a new connection, for HTTP/2 and HTTP/1.1. */
    public SslContext serverContext() {
        return required(loaded.serverContext());
    }

    /** Options of a Vert.x server for a new connection. */
    public ServerSSLOptions serverOptions() {
        return required(loaded.serverOptions());
    }

    /** Options of Vert.x clients with {@link FullHandshakes}. They follow {@link #refresh}. */
    public ClientSSLOptions clientOptions() {
        return clientOptions.copy();
    }

    /** Sets the certificates and protocols of an HTTP client. They follow {@link #refresh}. */
    public void applyTo(HttpClientOptions http) {
        http.setSslEngineOptions(new FullHandshakes())
                .setVerifyHost(settings.verification().servers())
                .setTrustOptions(clientOptions.getTrustOptions())
                .setEnabledSecureTransportProtocols(clientOptions.getEnabledSecureTransportProtocols());
        clientOptions.getEnabledCipherSuites().forEach(http::addEnabledCipherSuite);
        if (clientOptions.getKeyCertOptions() != null) {
            http.setKeyCertOptions(clientOptions.getKeyCertOptions());
        }
    }

    /** A context for blocking clients. It follows {@link #refresh}. */
    public SSLContext clientContext() {
        try {
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(new KeyManager[] {clientKey}, new TrustManager[] {verifier}, null);
            return context;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Creates the client side of an HTTP/2 connection that Vert.x does not open. */
    public SSLEngine clientEngine(String host, int port) {
        SSLEngine engine = clientContext().createSSLEngine(host, port);
        engine.setUseClientMode(true);
        SSLParameters parameters = engine.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm(settings.verification().servers() ? "HTTPS" : "");
        parameters.setApplicationProtocols(new String[] {ApplicationProtocolNames.HTTP_2});
        engine.setSSLParameters(parameters);
        return engine;
    }

    /** Why a handshake failed. The libraries wrap the exception that says which certificate was refused and why. An alert of the other side is written as in etcd's log. */
    public static String failureReason(Throwable failure) {
        String reason = failure.getClass().getSimpleName();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof NotSslRecordException) {
                return "the other side does not use TLS"; // the message contains what it sent, such as a password
            }
            if (cause instanceof CertificateVerifier.RefusedException) {
                return String.valueOf(cause.getMessage());
            }
            reason = cause.getMessage() == null ? reason : cause.getMessage();
        }
        Matcher alert = ALERT.matcher(reason);
        if (!alert.find()) {
            return reason;
        }
        String name = alert.group(1).toLowerCase(Locale.ROOT).replace('_', ' ');
        return "remote error: tls: " + name
                + (UNTRUSTED.contains(name)
                        ? " (the other side does not accept the certificate, as when another authority has signed it; its log has"
                                + " the reason)"
                        : "");
    }

    private <T> T required(@Nullable T server) {
        if (server == null) {
            throw new IllegalStateException(name + " has no certificate for accepted connections");
        }
        return server;
    }

    private interface FileReader {
        byte[] read(String file) throws IOException;
    }

    private static LoadedTls load(TlsSettings settings, @Nullable LoadedTls current, FileReader reader)
            throws IOException {
        TlsSettings.Files names = settings.files();
        Map<String, byte[]> files = new HashMap<>();
        for (TlsSettings.KeyFiles pair : Arrays.asList(names.server(), names.client())) {
            if (pair != null) {
                files.put(pair.certificate(), reader.read(pair.certificate()));
                files.put(pair.key(), reader.read(pair.key()));
            }
        }
        for (String file : Arrays.asList(names.ca(), names.crl())) {
            if (file != null) {
                files.put(file, reader.read(file));
            }
        }
        if (current != null
                && sameContent(files, current.files())
                && current.trust().isCurrent()) {
            return current;
        }
        KeyEntry server = entry(names.server(), files);
        KeyEntry client = names.client() == null ? server : entry(names.client(), files);
        TlsSettings.KeyFiles own = names.server();
        if (own != null && server != null && server.key() instanceof EdECKey && OpenSsl.isAvailable()) {
            LOG.warn(
                    "{}: this program cannot verify servers with Ed25519 keys: use a certificate with an EC key, or start all"
                            + " agents and commands with ROLLCALL_JAVA_OPTS=-Dio.netty.handler.ssl.noOpenSsl=true",
                    own.key());
        }
        List<X509Certificate> authorities = parse(names.ca(), files, Pem::certificates);
        List<X509CRL> revoked = parse(names.crl(), files, Pem::revocationLists);
        Trust trust = Trust.of(authorities, revoked == null ? List.of() : revoked);
        return LoadedTls.of(
                settings,
                files,
                server,
                client,
                trust,
                settings.verification().clients() ? ClientAuth.REQUIRED : ClientAuth.NONE);
    }

    private static boolean sameContent(Map<String, byte[]> files, Map<String, byte[]> others) {
        return files.entrySet().stream().allMatch(file -> Arrays.equals(file.getValue(), others.get(file.getKey())));
    }

    private static byte[] read(String file) throws IOException {
        try {
            return TextFile.bytes(Path.of(file), MAX_FILE_MIB);
        } catch (IOException e) {
            throw e.getCause() instanceof NoSuchFileException
                    ? new IOException("cannot read " + file + ": it does not exist", e)
                    : e;
        }
    }

    private interface Parser<T> {
        T parse(byte[] content) throws IOException;
    }

    private static <T> @Nullable T parse(@Nullable String file, Map<String, byte[]> files, Parser<T> parser)
            throws IOException {
        byte[] content = file == null ? null : files.get(file);
        if (content == null) {
            return null;
        }
        try {
            return parser.parse(content);
        } catch (IOException e) {
            throw new IOException("cannot use " + file + ": " + e.getMessage(), e);
        }
    }

    private static @Nullable KeyEntry entry(TlsSettings.@Nullable KeyFiles pair, Map<String, byte[]> files)
            throws IOException {
        if (pair == null) {
            return null;
        }
        parse(pair.certificate(), files, Pem::certificates);
        return parse(pair.key(), files, key -> KeyEntry.of(files.getOrDefault(pair.certificate(), new byte[0]), key));
    }

    /**
     * Returns the valid authorities in the file that verifies the other side; empty if no such file does.
     *
     * @param ofClients whether the other side opens the connection
     */
    public List<X509Certificate> authorities(boolean ofClients) {
        if (use != null) {
            return ofClients && outside != null ? outside.authorities(true) : List.of();
        }
        TlsSettings.Verification sides = settings.verification();
        boolean verifies = settings.files().ca() != null && (ofClients ? sides.clients() : sides.servers());
        return verifies ? List.of(verifier.getAcceptedIssuers()) : List.of();
    }

    /** Returns the certificates that this side presents when it opens a connection; empty for none. */
    public List<X509Certificate> clientChain() {
        KeyEntry own = loaded.client();
        return own == null ? List.of() : own.chain();
    }
}
