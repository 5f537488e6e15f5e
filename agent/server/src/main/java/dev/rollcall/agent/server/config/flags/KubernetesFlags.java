package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.server.config.KubernetesConfig;
import dev.rollcall.agent.server.config.ServiceAccounts;
import dev.rollcall.agent.store.etcd.auth.AccountTokens;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.registry.platform.settings.WatchedFile;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Base64;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Parses the flags with which a pod joins by its ServiceAccount. */
final class KubernetesFlags {
    private KubernetesFlags() {}

    /** Returns null without {@code --join-kubernetes}. */
    static @Nullable KubernetesConfig read(Settings settings, Map<String, String> environment) throws ConfigException {
        Settings.Setting given = settings.get(Flag.JOIN_KUBERNETES);
        if (given == null) {
            settings.refuse(Flag.SERVICE_ACCOUNTS_FILE, "needs " + Flag.JOIN_KUBERNETES);
            settings.refuseIfAsked(Flag.KUBERNETES_CREDENTIALS, "needs " + Flag.JOIN_KUBERNETES);
            return null;
        }
        if (!given.value().matches("[a-z0-9][a-z0-9-]*/[a-z0-9][a-z0-9.-]*")) {
            throw given.wrong("'" + given.value() + "' is not of the form NAMESPACE/NAME");
        }
        String host = environment.getOrDefault("KUBERNETES_SERVICE_HOST", "");
        if (host.isEmpty()) {
            throw given.wrong("works only in a pod: KUBERNETES_SERVICE_HOST is not set");
        }
        int port = (int) Values.number(environment.getOrDefault("KUBERNETES_SERVICE_PORT", "443"), 1, 65_535);
        Path credentials = Path.of(
                settings.value(Flag.KUBERNETES_CREDENTIALS, Flag.KUBERNETES_CREDENTIALS.defaultText(), text -> text));
        String[] parts = given.value().split("/", 2);
        return new KubernetesConfig(parts[0], parts[1], credentials, new HttpUrl(host, port, true), accounts(settings));
    }

    private static @Nullable WatchedFile<ServiceAccounts> accounts(Settings settings) throws ConfigException {
        Settings.Setting given = settings.get(Flag.SERVICE_ACCOUNTS_FILE);
        if (given == null) {
            return null;
        }
        WatchedFile<ServiceAccounts> file =
                new WatchedFile<>(given.origin(), Path.of(given.value()), ServiceAccounts::parse);
        try {
            file.load();
        } catch (IOException e) {
            throw given.wrong(String.valueOf(e.getMessage()));
        }
        settings.files().add(file);
        return file;
    }

    /** Returns the name under which the voters will enroll this pod. They verify the token that says so. */
    static String hostName(KubernetesConfig pod) throws ConfigException {
        try {
            String[] parts = pod.token("token").split("\\.", -1);
            JsonObject claims =
                    new JsonObject(Buffer.buffer(Base64.getUrlDecoder().decode(parts.length == 3 ? parts[1] : "")));
            return AccountTokens.Pod.of(claims.getMap()).hostName();
        } catch (IOException e) {
            throw new ConfigException(Flag.JOIN_KUBERNETES + " needs the token of the pod: " + e.getMessage());
        } catch (IllegalArgumentException | DecodeException e) {
            throw new ConfigException(pod.credentials().resolve("token")
                    + " is not the token of a pod: project a serviceAccountToken there");
        }
    }
}
