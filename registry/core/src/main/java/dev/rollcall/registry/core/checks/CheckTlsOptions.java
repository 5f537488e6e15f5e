package dev.rollcall.registry.core.checks;

import dev.rollcall.client.syntax.PemBlocks;
import dev.rollcall.registry.model.CheckTls;
import dev.rollcall.registry.platform.runtime.SystemAuthorities;
import dev.rollcall.registry.platform.settings.TextFile;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.TrustOptions;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.util.function.Function;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS options of one check. The CA file is read before each probe, so that a replaced file takes effect without a
 * restart. If the file cannot be read or contains no certificate, the last valid content stays in use. Confined to its
 * loop.
 */
final class CheckTlsOptions {
    private static final Logger LOG = LoggerFactory.getLogger(CheckTlsOptions.class);

    private final Vertx vertx;
    private final CheckTls tls;
    private ClientSSLOptions options;
    private @Nullable Buffer content;
    private boolean failureLogged;

    CheckTlsOptions(Vertx vertx, CheckTls tls) {
        this.vertx = vertx;
        this.tls = tls;
        this.options = new ClientSSLOptions()
                .setTrustAll(!tls.verify())
                .setHostnameVerificationAlgorithm(tls.verify() ? "HTTPS" : "");
        if (tls.verify() && SystemAuthorities.hasPemFiles()) {
            options.setTrustOptions(new SystemTrust());
        }
    }

    /** All are equal, so the checks share one TLS context. Vert.x creates that on a worker thread. */
    private record SystemTrust() implements TrustOptions {
        @Override
        public TrustOptions copy() {
            return this;
        }

        @Override
        public TrustManagerFactory getTrustManagerFactory(Vertx vertx) throws GeneralSecurityException, IOException {
            return SystemAuthorities.load(LOG::warn);
        }

        @Override
        public @Nullable Function<String, TrustManager[]> trustManagerMapper(Vertx vertx) {
            return null;
        }
    }

    /** Returns the TLS options for the next probe. Fails only if the CA file has never been valid. */
    Future<ClientSSLOptions> current() {
        String file = tls.caFile();
        if (file == null) {
            return Future.succeededFuture(options);
        }
        return vertx.fileSystem()
                .readFile(file)
                .compose(this::parse)
                .recover(failure -> keepLastContent(file, String.valueOf(failure.getMessage())));
    }

    /** Returns the name that the certificate of a host must have. */
    String serverName(String host) {
        String name = tls.serverName();
        return name == null ? host : name;
    }

    private Future<ClientSSLOptions> parse(Buffer pem) {
        if (!pem.equals(content)) {
            String text;
            try {
                text = TextFile.decode("it", pem.getBytes());
                PemBlocks.certificates(text);
            } catch (IOException | CertificateException e) {
                return Future.failedFuture(e);
            }
            content = pem;
            options = options.copy().setTrustOptions(new PemTrustOptions().addCertValue(Buffer.buffer(text)));
        }
        failureLogged = false;
        return Future.succeededFuture(options);
    }

    private Future<ClientSSLOptions> keepLastContent(String file, String reason) {
        if (content == null) {
            return Future.failedFuture(new LocalFailureException("cannot read CA file " + file + ": " + reason));
        }
        if (!failureLogged) {
            failureLogged = true;
            LOG.warn("cannot read CA file {}, health checks continue to use its last valid content: {}", file, reason);
        }
        return Future.succeededFuture(options);
    }
}
