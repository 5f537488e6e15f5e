package dev.rollcall.agent.server.reload;

import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.metrics.Metrics;
import dev.rollcall.registry.platform.settings.WatchedFile;
import io.vertx.core.Vertx;
import java.util.List;

/** Checks every second whether certificates, passwords and other files have changed, on a worker thread, and exports when certificates expire. */
public final class CertificateRefresh {
    private static final long INTERVAL_MS = 1_000;

    private CertificateRefresh() {}

    public static void start(Vertx vertx, List<TlsCredentials> all, List<WatchedFile<?>> files, Metrics metrics) {
        for (TlsCredentials credentials : all) {
            if (!Double.isNaN(credentials.daysUntilExpiry())) {
                String[] label = {"use", credentials.name()};
                metrics.gauge("rollcall_certificate_expiry_days", credentials::daysUntilExpiry, label)
                        .help("Days until a certificate expires, by use; negative afterwards.");
                metrics.flag("rollcall_certificate_expires_soon", credentials::expiresSoon, label)
                        .help(
                                "1 if the certificate has to be replaced: a third of its lifetime or less is left, and less than 30 days.");
            }
        }
        if (!all.isEmpty() || !files.isEmpty()) {
            refresh(vertx, all, files);
        }
    }

    /** The next check begins after this one, which a slow file system can delay. */
    private static void refresh(Vertx vertx, List<TlsCredentials> all, List<WatchedFile<?>> files) {
        vertx.executeBlocking(() -> {
                    all.forEach(TlsCredentials::refresh);
                    files.forEach(WatchedFile::refresh);
                    return all;
                })
                .onComplete(done -> vertx.setTimer(INTERVAL_MS, id -> refresh(vertx, all, files)));
    }
}
