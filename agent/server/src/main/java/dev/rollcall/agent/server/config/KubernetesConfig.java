package dev.rollcall.agent.server.config;

import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.registry.platform.settings.WatchedFile;
import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * How a pod joins by its ServiceAccount.
 *
 * @param namespace of the ConfigMap in which the voters publish their authority
 * @param name of that ConfigMap
 * @param credentials directory with the files {@code token}, {@code api-token} and {@code ca.crt}
 * @param api the API server
 * @param accounts null unless this agent is a voter
 */
public record KubernetesConfig(
        String namespace,
        String name,
        Path credentials,
        HttpUrl api,
        @Nullable WatchedFile<ServiceAccounts> accounts) {
    /** Returns the audience of the tokens that pods present to the voters, so that those are of no use elsewhere. */
    public String audience() {
        return "rollcall:" + namespace + "/" + name;
    }

    /** Reads a token, which the kubelet replaces from time to time. */
    public String token(String file) throws IOException {
        Path path = credentials.resolve(file);
        return TextFile.read(path, 1).strip();
    }
}
