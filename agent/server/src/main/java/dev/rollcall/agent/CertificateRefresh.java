package dev.rollcall.agent;

import dev.rollcall.agent.base.WatchedFile;
import dev.rollcall.agent.config.AgentConfig;
import dev.rollcall.agent.metrics.Metrics;
import dev.rollcall.agent.tls.TlsCredentials;
import io.vertx.core.Vertx;
import java.util.List;

/** Checks every second whether certificates, passwords and other files have changed, on a worker thread, and exports when certificates expire. */
final class CertificateRefresh {
    private static final long INTERVAL_MS = 1_000;

    private final Vertx vertx;
    private final List<TlsCredentials> all;
    private final List<WatchedFile<?>> files;

    CertificateRefresh(Vertx vertx, AgentConfig config) {
        this.vertx = vertx;
        this.all = config.tls().all();
        this.files = config.files();
    }

    void start(Metrics metrics) {
        for (TlsCredentials credentials : all) {
            if (!Double.isNaN(credentials.daysUntilExpiry())) {
                metrics.gauge(
                        "rollcall_certificate_expiry_days",
                        "Days until the certificate of a port or client expires; negative afterwards.",
                        credentials::daysUntilExpiry,
                        "use",
                        credentials.name());
                metrics.gauge(
                        "rollcall_certificate_expires_soon",
                        "1 if the certificate has to be replaced: a third of its lifetime or less is left, and less than 30 days.",
                        () -> credentials.expiresSoon() ? 1 : 0,
                        "use",
                        credentials.name());
            }
        }
        if (!all.isEmpty() || !files.isEmpty()) {
            refresh();
        }
    }

    /** The next check begins after this one, which a slow file system can delay. */
    private void refresh() {
        vertx.executeBlocking(() -> {
                    all.forEach(TlsCredentials::refresh);
                    files.forEach(WatchedFile::refresh);
                    return all;
                })
                .onComplete(done -> vertx.setTimer(INTERVAL_MS, id -> refresh()));
    }
}
