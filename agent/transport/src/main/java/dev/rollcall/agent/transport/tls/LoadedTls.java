package dev.rollcall.agent.transport.tls;

import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.SSLOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The certificates that are in use. Servers get a new context for new content, so that clients cannot resume sessions of the old one.
 *
 * @param files their content by name; empty if the certificates are in memory
 */
record LoadedTls(
        Map<String, byte[]> files,
        @Nullable KeyEntry server,
        @Nullable KeyEntry client,
        Trust trust,
        @Nullable SslContext serverContext,
        @Nullable ServerSSLOptions serverOptions) {

    /** Where certificates come from. */
    interface Source {
        /** Returns {@code current} if nothing has changed. */
        LoadedTls load(@Nullable LoadedTls current) throws IOException;
    }

    Stream<KeyEntry> ownKeys() {
        return Stream.of(server, client).flatMap(Stream::ofNullable);
    }

    static LoadedTls of(
            TlsSettings settings,
            Map<String, byte[]> files,
            @Nullable KeyEntry server,
            @Nullable KeyEntry client,
            Trust trust,
            ClientAuth clients)
            throws IOException {
        if (server == null) {
            return new LoadedTls(files, null, client, trust, null, null);
        }
        CurrentKeyManager key = new CurrentKeyManager(() -> server);
        CertificateVerifier verifier = new CertificateVerifier(() -> trust, settings.verification());

        List<String> suites = settings.protocols().preferred();
        SslContext context = SslContextBuilder.forServer(key)
                .trustManager(verifier)
                .clientAuth(
                        switch (clients) {
                            case NONE -> io.netty.handler.ssl.ClientAuth.NONE;
                            case REQUEST -> io.netty.handler.ssl.ClientAuth.OPTIONAL;
                            case REQUIRED -> io.netty.handler.ssl.ClientAuth.REQUIRE;
                        })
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
                .setClientAuth(clients);
        setProtocols(options, settings.protocols());
        return new LoadedTls(files, server, client, trust, context, options);
    }

    static void setProtocols(SSLOptions options, TlsSettings.Protocols protocols) {
        options.setEnabledSecureTransportProtocols(new LinkedHashSet<>(protocols.versions()));
        protocols.preferred().forEach(options::addEnabledCipherSuite);
    }
}
