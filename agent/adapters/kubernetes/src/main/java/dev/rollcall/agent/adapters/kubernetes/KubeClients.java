package dev.rollcall.agent.adapters.kubernetes;

import dev.rollcall.registry.platform.settings.TextFile;
import io.fabric8.kubernetes.api.model.NamedAuthInfo;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.utils.KubernetesSerialization;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Creates the client of Kubernetes, and explains its errors. */
final class KubeClients {
    private static final Logger LOG = LoggerFactory.getLogger(KubeClients.class);

    /** Above the minute between two bookmarks, because a watch uses plain HTTP if a proxy refuses WebSockets. */
    private static final int IDLE_SECONDS = 90;

    private KubeClients() {}

    /**
     * @param kubeconfig null to look where kubectl does, and then for the service account of the pod
     * @throws IllegalArgumentException if there is no valid configuration
     */
    static KubernetesClient create(@Nullable Path kubeconfig) {
        String origin = kubeconfig == null ? "the configuration of Kubernetes" : "--kubeconfig " + kubeconfig;
        if (kubeconfig != null && !(Files.isRegularFile(kubeconfig) && Files.isReadable(kubeconfig))) {
            throw new IllegalArgumentException(origin + " is not a readable file");
        }
        try {
            Config config = kubeconfig == null
                    ? Config.autoConfigure(null)
                    : Config.fromKubeconfig(kubeconfig.toAbsolutePath().toFile());
            if (config.getCurrentContext() != null
                    || (kubeconfig == null && System.getenv("KUBERNETES_SERVICE_HOST") != null)) {
                followTokenFile(config);
                // The callers repeat what fails, with current data.
                config.setRequestRetryBackoffLimit(0);
                config.setWatchReconnectLimit(1);
                var transport = new KubeTransport(
                        KubeTransport.createVertx(), IDLE_SECONDS, cause -> LOG.error("Unhandled exception", cause));
                return new KubernetesClientBuilder()
                        .withConfig(config)
                        .withHttpClientFactory(transport)
                        .build();
            }
        } catch (IOException | RuntimeException invalid) {
            // The message of a parser quotes the file, which has secrets.
            throw new IllegalArgumentException(
                    origin
                            + ", or a file that it names, is not valid: check it with 'kubectl version', and save it as UTF-8",
                    invalid);
        }
        throw new IllegalArgumentException(origin
                + " names no cluster: run the sync in a pod, or give --kubeconfig a file whose current-context exists");
    }

    /** The client ignores this field of a kubeconfig. */
    private static void followTokenFile(Config config) throws IOException {
        File file = config.getFileWithAuthInfo();
        if (file == null) {
            return;
        }
        var parsed = new KubernetesSerialization()
                .unmarshal(Files.readString(file.toPath()), io.fabric8.kubernetes.api.model.Config.class);
        for (NamedAuthInfo user : parsed.getUsers()) {
            if (user.getName().equals(config.getCurrentContext().getContext().getUser())
                    && user.getUser() != null
                    && user.getUser().getTokenFile() != null) {
                Path token = file.toPath().resolveSibling(user.getUser().getTokenFile());
                config.setOauthTokenProvider(() -> read(token));
            }
        }
    }

    private static String read(Path token) {
        try {
            return TextFile.read(token, 1).replaceAll("\\s", "");
        } catch (IOException unreadable) {
            throw new UncheckedIOException(unreadable);
        }
    }

    /** Returns the message of the API server, or else the innermost one. */
    static String reason(Throwable failure) {
        String reason = failure.toString();
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof KubernetesClientException refused && refused.getStatus() != null) {
                return String.valueOf(refused.getStatus().getMessage());
            }
            if (cause instanceof ConnectException) {
                return "no connection";
            }
            reason = Objects.requireNonNullElse(cause.getMessage(), reason);
        }
        return reason;
    }
}
