package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.platform.metrics.Metrics;
import io.vertx.core.http.HttpServerRequest;
import io.vertx.core.http.HttpServerResponse;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;

/** Shows whether the sync works: in the log, to probes and as metrics. Confined to the loop of the sync. */
final class SyncStatus {
    private static final Logger LOG = LoggerFactory.getLogger(SyncStatus.class);

    private final Importer importer;
    private final String server;
    private final Metrics metrics = new Metrics();
    private String kubernetesProblem = Importer.NO_LIST;
    private String logged = "";
    private Set<String> denied = Set.of();

    SyncStatus(Importer importer, Problems problems, String server) {
        this.importer = importer;
        this.server = server;
        metrics.flag("rollcall_sync_connected", this::hasKubernetes, "side", "kubernetes");
        metrics.flag("rollcall_sync_connected", () -> importer.problem().isEmpty(), "side", "store")
                .help("1 if the sync has a complete list and receives its changes, by side: kubernetes or store.");
        metrics.flag("rollcall_sync_active", importer::isActive).help("1 if this replica of the sync is elected.");
        metrics.gauge("rollcall_sync_instances", importer::instances)
                .help("Instances of this Kubernetes cluster in the store.");
        metrics.gauge(
                        "rollcall_sync_problems",
                        () -> importer.isActive() ? (double) problems.count() + denied.size() : 0)
                .help("Services and namespaces that are not synced as they ask; 0 unless this replica is elected.");
    }

    /** @param problem empty if there is none */
    void setKubernetesProblem(String problem) {
        kubernetesProblem = problem;
    }

    void setDenied(Set<String> namespaces) {
        if (!namespaces.isEmpty() && !namespaces.equals(denied)) {
            LOG.warn(
                    "cannot read the namespaces {}: give the sync its Role there, or remove them from --namespaces",
                    namespaces);
        }
        denied = namespaces;
    }

    boolean isDenied(String namespace) {
        return denied.contains(namespace);
    }

    boolean hasKubernetes() {
        return kubernetesProblem.isEmpty();
    }

    private boolean isReady() {
        return hasKubernetes() && importer.problem().isEmpty();
    }

    private String text() {
        if (isReady()) {
            return importer.isActive()
                    ? "syncing with Kubernetes at " + server
                    : "standing by until this replica is elected";
        }
        String kubernetes = "Kubernetes at " + server + ": " + kubernetesProblem;
        return PlainText.escape("waiting for " + (hasKubernetes() ? "the store: " + importer.problem() : kubernetes));
    }

    void logChanges() {
        if (!text().equals(logged)) {
            logged = text();
            LOG.atLevel(isReady() || logged.endsWith(Importer.NO_LIST) ? Level.INFO : Level.WARN)
                    .log("{}", logged);
        }
    }

    void handle(HttpServerRequest request) {
        HttpServerResponse response = request.response().putHeader("content-type", Metrics.CONTENT_TYPE);
        switch (String.valueOf(request.path())) {
            case "/livez" -> response.end("ok\n");
            case "/readyz" -> response.setStatusCode(isReady() ? 200 : 503).end(text() + "\n");
            case "/metrics" -> response.end(metrics.page());
            default -> response.setStatusCode(404).end("use /livez, /readyz or /metrics\n");
        }
    }
}
