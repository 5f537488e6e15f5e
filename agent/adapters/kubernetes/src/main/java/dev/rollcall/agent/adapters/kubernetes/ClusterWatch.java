package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.client.balance.Backoff;
import io.fabric8.kubernetes.api.model.HasMetadata;
import io.fabric8.kubernetes.api.model.KubernetesResourceList;
import io.fabric8.kubernetes.api.model.ListMeta;
import io.fabric8.kubernetes.api.model.ListOptionsBuilder;
import io.fabric8.kubernetes.api.model.ObjectMeta;
import io.fabric8.kubernetes.api.model.Service;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.Watch;
import io.fabric8.kubernetes.client.Watcher;
import io.fabric8.kubernetes.client.WatcherException;
import io.fabric8.kubernetes.client.dsl.FilterWatchListDeletable;
import io.fabric8.kubernetes.client.dsl.Listable;
import io.fabric8.kubernetes.client.dsl.MixedOperation;
import io.fabric8.kubernetes.client.dsl.Resource;
import io.fabric8.kubernetes.client.dsl.Watchable;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/**
 * Follows Services and slices until its thread is interrupted: lists both, watches both, and begins again after any doubt. The client's
 * informers would deliver a new list piece by piece, and hold the slices of all Services.
 */
final class ClusterWatch implements Runnable {
    private static final long PROBE_MS = 5_000;

    /** The API server sends a bookmark each minute, so a watch that is silent for longer has lost its connection. */
    private static final long SILENCE_NANOS = TimeUnit.MINUTES.toNanos(3);

    private static final long MIN_RELIST_NANOS = TimeUnit.SECONDS.toNanos(30);
    private static final long SERVICES_PER_PAGE = 200;
    private static final long SLICES_PER_PAGE = 20;

    private final KubernetesClient client;
    private final SyncOptions options;
    private final Listener listener;
    private final Backoff backoff = new Backoff(200, 5_000, new Random());
    private ClusterContent last;
    private Set<String> denied = Set.of();

    /** Called in order, on any thread. */
    interface Listener {
        /**
         * Receives a complete list, which replaces everything before it.
         *
         * @param denied namespaces of which nothing is known, because the sync lacks the permission
         */
        void listed(Map<String, Watched> all, String identity, Set<String> denied);

        void changed(Map<String, Watched> changes);

        /** Changes are missing until the next list. */
        void failed(String reason);
    }

    ClusterWatch(KubernetesClient client, SyncOptions options, Listener listener) {
        this.client = client;
        this.options = options;
        this.listener = listener;
        this.last = new ClusterContent(options);
    }

    @Override
    public void run() {
        try {
            while (true) {
                try (Round round = new Round()) {
                    round.follow();
                } catch (RuntimeException failure) {
                    listener.failed(KubeClients.reason(failure));
                }
                Thread.sleep(backoff.nextDelayMs());
            }
        } catch (InterruptedException stopped) {
            Thread.currentThread().interrupt();
        }
    }

    private <T, L, R extends Resource<T>> List<FilterWatchListDeletable<T, L, R>> scopes(MixedOperation<T, L, R> kind) {
        return options.namespaces().isEmpty()
                ? List.of(kind.inAnyNamespace())
                : options.namespaces().stream()
                        .filter(name -> !denied.contains(name))
                        .<FilterWatchListDeletable<T, L, R>>map(kind::inNamespace)
                        .toList();
    }

    /** A namespace that is deleted takes its Role along. That must not stop the sync of the others. */
    private boolean isDenied(String namespace) {
        try {
            probe(client.services().inNamespace(namespace));
            probe(client.discovery().v1().endpointSlices().inNamespace(namespace));
            return false;
        } catch (KubernetesClientException refused) {
            return refused.getCode() == 403;
        }
    }

    private static void probe(Listable<?> scope) {
        scope.list(new ListOptionsBuilder().withLimit(1L).build());
    }

    /** Returns the resource version of the list. */
    private static <T extends HasMetadata> String list(
            Listable<? extends KubernetesResourceList<T>> scope, long limit, Consumer<T> items) {
        ListMeta position = new ListMeta();
        do {
            var next = new ListOptionsBuilder().withLimit(limit).withContinue(position.getContinue());
            KubernetesResourceList<T> page = scope.list(next.build());
            page.getItems().forEach(items);
            position = page.getMetadata();
        } while (position.getContinue() != null && !position.getContinue().isEmpty());
        return position.getResourceVersion();
    }

    /** One list and its watches, whose events take turns under its lock. */
    private final class Round implements AutoCloseable {
        private final ClusterContent content = new ClusterContent(options);
        private final List<Events<?>> streams = new ArrayList<>();
        private final List<Watch> watches = new ArrayList<>();
        private final CountDownLatch ended = new CountDownLatch(1);

        void follow() throws InterruptedException {
            Set<String> closed = options.namespaces().stream()
                    .filter(ClusterWatch.this::isDenied)
                    .collect(Collectors.toSet());
            // If all are denied, the list fails with the reason.
            denied = closed.size() < options.namespaces().size() ? closed : Set.of();
            open();
            long openedNanos = System.nanoTime();
            while (!ended.await(PROBE_MS, TimeUnit.MILLISECONDS) && !needsList(openedNanos)) {
                // An idle watch does not notice that the server or the permission is gone.
                probe(scopes(client.services()).get(0));
                backoff.reset();
            }
        }

        private synchronized boolean needsList(long openedNanos) {
            long now = System.nanoTime();
            return ((content.hasSpaceAgain() || !denied.isEmpty()) && now - openedNanos > MIN_RELIST_NANOS)
                    || streams.stream().anyMatch(stream -> now - stream.heardNanos > SILENCE_NANOS);
        }

        private synchronized void open() {
            for (var scope : scopes(client.services())) {
                String version = list(scope, SERVICES_PER_PAGE, service -> content.apply(service, false, last));
                watch(scope, version, this::serviceChanged);
            }
            for (var scope : scopes(client.discovery().v1().endpointSlices())) {
                watch(scope, list(scope, SLICES_PER_PAGE, slice -> content.apply(slice, false)), content::apply);
            }
            last = content;
            listener.listed(content.takeChanges(), content.identity(), denied);
        }

        private <T> void watch(Watchable<T> scope, String version, BiConsumer<T, Boolean> apply) {
            Events<T> stream = new Events<>(apply);
            streams.add(stream);
            var from = new ListOptionsBuilder().withResourceVersion(version).withAllowWatchBookmarks(true);
            watches.add(scope.watch(from.build(), stream));
        }

        private void serviceChanged(Service service, boolean deleted) {
            if (content.apply(service, deleted, content)) {
                ObjectMeta meta = service.getMetadata();
                var slices = client.discovery().v1().endpointSlices().inNamespace(meta.getNamespace());
                var ofService = slices.withLabel(Slice.SERVICE_LABEL, meta.getName());
                list(ofService, SLICES_PER_PAGE, slice -> content.apply(slice, false));
            }
        }

        @Override
        public void close() {
            synchronized (this) {
                ended.countDown();
            }
            watches.forEach(Watch::close);
        }

        private final class Events<T> implements Watcher<T> {
            private final BiConsumer<T, Boolean> apply;
            private long heardNanos = System.nanoTime();

            Events(BiConsumer<T, Boolean> apply) {
                this.apply = apply;
            }

            @Override
            public void eventReceived(Action action, T resource) {
                synchronized (Round.this) {
                    heardNanos = System.nanoTime();
                    if (action == Action.BOOKMARK || ended.getCount() == 0 || !content.equals(last)) {
                        return;
                    }
                    try {
                        apply.accept(resource, action == Action.DELETED);
                        listener.changed(content.takeChanges());
                    } catch (RuntimeException failure) {
                        listener.failed(KubeClients.reason(failure));
                        ended.countDown();
                    }
                }
            }

            @Override
            public void onClose(WatcherException cause) {
                ended.countDown();
            }
        }
    }
}
