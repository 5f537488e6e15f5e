package dev.rollcall.agent.transport.tls;

import dev.rollcall.client.syntax.TextFile;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.SSLOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509CRL;
import java.security.cert.X509Certificate;
import java.security.interfaces.EdECKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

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
    /** An alert of the other side in the messages of BoringSSL and of the JDK. */
    private static final Pattern ALERT = Pattern.compile("(?:V[13]_ALERT_|fatal alert: )(\\w+)");
    /** Alerts with which TLS libraries refuse a certificate of an unknown authority. */
    private static final Set<String> UNTRUSTED = Set.of("unknown ca", "certificate unknown", "bad certificate");

    private final String name;
    private final TlsSettings settings;
    private final Source source;
    private final ClientSSLOptions clientOptions;
    private final CurrentKeyManager clientKey;
    private final CertificateVerifier verifier;
    /** The serial numbers in the chains of open connections, by the task that closes each. */
    private final Map<Runnable, List<BigInteger>> connections = new ConcurrentHashMap<>();

    private volatile Loaded loaded;
    private String lastFailure = "";
    private Instant nextWarning = Instant.EPOCH;

    /** Where certificates come from. */
    private interface Source {
        /** Returns {@code current} if nothing has changed. */
        Loaded load(@Nullable Loaded current) throws IOException;
    }

    /** What is in use. Servers get a new context for new content, so that clients cannot resume sessions of the old one. */
    private record Loaded(
            Map<String, byte[]> files,
            @Nullable KeyEntry server,
            @Nullable KeyEntry client,
            Trust trust,
            @Nullable SslContext serverContext,
            @Nullable ServerSSLOptions serverOptions) {
        Stream<KeyEntry> ownKeys() {
            return Stream.of(server, client).flatMap(Stream::ofNullable);
        }
    }

    private TlsCredentials(String name, TlsSettings settings, Source source) throws IOException {
        this.name = name;
        this.settings = settings;
        this.source = source;
        this.loaded = source.load(null);
        this.clientKey = new CurrentKeyManager(() -> loaded.client());
        this.verifier = new CertificateVerifier(() -> loaded.trust(), settings.verification());
        this.clientOptions = new ClientSSLOptions()
                .setHostnameVerificationAlgorithm(settings.verification().servers() ? "HTTPS" : "");
        setProtocols(clientOptions, settings.protocols());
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
            return loaded(settings, Map.of(), entry, entry, Trust.of(List.of(), List.of()));
        });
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
            Loaded now = source.load(loaded);
            if (!now.equals(loaded)) {
                loaded = now;
                nextWarning = Instant.EPOCH;
                LOG.info("{}: using the new certificates", name);
                connections.keySet().forEach(this::closeIfRevoked);
            }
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
        if (settings.files().crl() == null) {
            return () -> {};
        }
        connections.put(close, serialNumbers(session));
        // The list may have changed during the handshake.
        closeIfRevoked(close);
        return () -> connections.remove(close);
    }

    private static List<BigInteger> serialNumbers(SSLSession session) {
        try {
            return Stream.of(session.getPeerCertificates())
                    .map(certificate -> ((X509Certificate) certificate).getSerialNumber())
                    .toList();
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return List.of();
        }
    }

    private void closeIfRevoked(Runnable close) {
        if (connections.getOrDefault(close, List.of()).stream()
                .anyMatch(loaded.trust().revoked()::contains)) {
            LOG.warn("{}: closing a connection whose certificate is revoked", name);
            close.run();
        }
    }

    private void warnOfExpiry(KeyEntry entry) {
        LOG.warn(
                "{}: the certificate of {} expires at {}: replace its file, no restart is needed",
                name,
                entry.chain().get(0).getSubjectX500Principal(),
                entry.expiry());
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

    private static Loaded load(TlsSettings settings, @Nullable Loaded current, FileReader reader) throws IOException {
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
        return loaded(settings, files, server, client, Trust.of(authorities, revoked == null ? List.of() : revoked));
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

    private static Loaded loaded(
            TlsSettings settings,
            Map<String, byte[]> files,
            @Nullable KeyEntry server,
            @Nullable KeyEntry client,
            Trust trust)
            throws IOException {
        if (server == null) {
            return new Loaded(files, null, client, trust, null, null);
        }
        CurrentKeyManager key = new CurrentKeyManager(() -> server);
        CertificateVerifier verifier = new CertificateVerifier(() -> trust, settings.verification());
        boolean clients = settings.verification().clients();
        List<String> suites = settings.protocols().cipherSuites();
        SslContext context = SslContextBuilder.forServer(key)
                .trustManager(verifier)
                .clientAuth(clients ? io.netty.handler.ssl.ClientAuth.REQUIRE : io.netty.handler.ssl.ClientAuth.NONE)
                .protocols(settings.protocols().versions())
                .ciphers(suites.isEmpty() ? null : suites)
                .applicationProtocolConfig(new ApplicationProtocolConfig(
                        ApplicationProtocolConfig.Protocol.ALPN,
                        ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                        ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                        ApplicationProtocolNames.HTTP_2,
                        ApplicationProtocolNames.HTTP_1_1))
                .build();
        ServerSSLOptions options = new ServerSSLOptions()
                .setKeyCertOptions(KeyCertOptions.wrap(key))
                .setTrustOptions(TrustOptions.wrap(verifier))
                .setClientAuth(clients ? ClientAuth.REQUIRED : ClientAuth.NONE);
        setProtocols(options, settings.protocols());
        return new Loaded(files, server, client, trust, context, options);
    }

    private static void setProtocols(SSLOptions options, TlsSettings.Protocols protocols) {
        options.setEnabledSecureTransportProtocols(new LinkedHashSet<>(protocols.versions()));
        protocols.cipherSuites().forEach(options::addEnabledCipherSuite);
    }
}
