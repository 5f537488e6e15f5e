package dev.rollcall.registry.resolver;

import dev.rollcall.net.text.TextFile;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Reads the certificates for a new connection to an agent, so that replaced files need no restart. */
record AgentTls(
        @Nullable Path ca,
        @Nullable Path certificate,
        @Nullable Path key) {
    Future<ClientSSLOptions> read(Vertx vertx) {
        ClientSSLOptions tls =
                new ClientSSLOptions().setHostnameVerificationAlgorithm("HTTPS").setUseAlpn(true);
        Future<Void> trust = ca == null
                ? Future.succeededFuture()
                : read(vertx, ca)
                        .onSuccess(pem -> tls.setTrustOptions(new PemTrustOptions().addCertValue(pem)))
                        .mapEmpty();
        return certificate == null || key == null
                ? trust.map(tls)
                : trust.compose(v -> Future.all(read(vertx, certificate), read(vertx, key)))
                        .map(files -> tls.setKeyCertOptions(new PemKeyCertOptions()
                                .addCertValue(files.resultAt(0))
                                .addKeyValue(files.resultAt(1))));
    }

    /** The message of the first cause, which says for example why a certificate was refused. */
    static String reason(Throwable failure) {
        return failure.getCause() == null ? String.valueOf(failure.getMessage()) : reason(failure.getCause());
    }

    private static Future<Buffer> read(Vertx vertx, Path file) {
        return vertx.fileSystem().readFile(file.toString()).compose(content -> {
            try {
                return Future.succeededFuture(Buffer.buffer(TextFile.pem(content.getBytes())));
            } catch (IOException incomplete) {
                return Future.failedFuture(file + ": " + incomplete.getMessage());
            }
        });
    }
}
