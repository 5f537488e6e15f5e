package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.platform.loop.EventLoop;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import io.fabric8.kubernetes.api.model.ObjectMetaBuilder;
import io.fabric8.kubernetes.api.model.ObjectReference;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.vertx.core.Future;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Tells the owner of a Service why it is not synced: in the log, and in an Event that {@code kubectl describe} shows. Confined to its loop. */
final class Problems {
    private static final Logger LOG = LoggerFactory.getLogger(Problems.class);

    /** Kubernetes deletes an Event after an hour. */
    private static final long REPEAT_MS = 30 * 60_000;

    private static final int MAX_AT_ONCE = 10;
    private static final int MAX_CHARACTERS = 1_000;

    private final EventLoop loop;
    private final KubernetesClient client;
    private final Map<String, Watched> services;
    private final Map<Key, String> open = new HashMap<>();
    private final Set<Key> unreported = new LinkedHashSet<>();
    private Future<?> sending = Future.succeededFuture();

    /** The reason of an Event. */
    enum Kind {
        NotSynced,
        NotRegistered,
        InstanceLeftOut,
        SlicesNotWritten
    }

    private record Key(String service, Kind kind) {}

    /** @param services the current ones, by key */
    Problems(EventLoop loop, KubernetesClient client, Map<String, Watched> services) {
        this.loop = loop;
        this.client = client;
        this.services = services;
        loop.vertx().setPeriodic(REPEAT_MS, id -> unreported.addAll(open.keySet()));
    }

    /** @param text empty if the problem is over */
    void set(String service, Kind kind, String text) {
        Key key = new Key(service, kind);
        if (text.isEmpty() || !services.containsKey(service)) {
            open.remove(key);
            unreported.remove(key);
        } else if (!text.equals(open.put(key, text))) {
            unreported.add(key);
        }
    }

    /** Returns the number of Services that have a problem. */
    long count() {
        return open.keySet().stream().map(Key::service).distinct().count();
    }

    /** Reports a few of the new problems. */
    void report() {
        if (!sending.isComplete()) {
            return;
        }
        for (Key key : unreported.stream().limit(MAX_AT_ONCE).toList()) {
            unreported.remove(key);
            KubeService service =
                    Objects.requireNonNull(services.get(key.service())).service();
            String text = PlainText.escape(open.getOrDefault(key, ""));
            String line = text.substring(0, Math.min(text.length(), MAX_CHARACTERS));
            LOG.warn("Service {}: {}", key.service(), line);
            sending = loop.vertx()
                    .executeBlocking(() -> send(service, key.kind(), line))
                    .onFailure(cause -> LOG.warn("cannot create an Event: {}", KubeClients.reason(cause)));
        }
    }

    private Event send(KubeService service, Kind kind, String text) {
        String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
        Event event = new EventBuilder()
                .withMetadata(new ObjectMetaBuilder()
                        .withGenerateName(service.name() + "-")
                        .build())
                .withInvolvedObject(new ObjectReference(
                        "v1", null, "Service", service.name(), service.namespace(), null, service.uid()))
                .withNewSource("rollcall-sync", null)
                .withType("Warning")
                .withReason(kind.name())
                .withMessage(text)
                .withFirstTimestamp(now)
                .withLastTimestamp(now)
                .build();
        var events = client.v1().events().inNamespace(service.namespace());
        return events.resource(event).create();
    }
}
