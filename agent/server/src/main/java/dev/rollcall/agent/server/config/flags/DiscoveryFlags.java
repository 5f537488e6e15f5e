package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.registry.core.table.Protection;
import dev.rollcall.registry.platform.settings.Booleans;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Parses the flags of etcd's discovery protocol; see {@code server/etcdserver/api/v3discovery} in etcd. */
final class DiscoveryFlags {
    private DiscoveryFlags() {}

    /** Returns null if the flags are not set. */
    static AgentConfig.@Nullable DiscoveryService read(Settings settings) throws ConfigException {
        Settings.Setting endpoints = settings.get(Flag.DISCOVERY_ENDPOINTS);
        Settings.Setting token = settings.get(Flag.DISCOVERY_TOKEN);
        if (endpoints == null && token == null) {
            for (Flag flag : EnumSet.range(Flag.DISCOVERY_CACERT, Flag.DISCOVERY_PASSWORD)) {
                settings.refuseIfAsked(
                        flag, "has no effect without --discovery-endpoints: add that flag, or remove this one");
            }
            return null;
        }
        if (endpoints == null || token == null) {
            throw new ConfigException("both --discovery-token and --discovery-endpoints must be set");
        }
        if (settings.has(Flag.INITIAL_CLUSTER)) {
            throw endpoints.wrong("contradicts " + Flag.INITIAL_CLUSTER + ": use one of them");
        }
        if (!token.value().matches("[^/\\s]+")) {
            throw token.wrong("is not valid: use a word without '/'");
        }
        boolean skipVerification = settings.bool(Flag.DISCOVERY_INSECURE_SKIP_TLS_VERIFY, false);
        boolean encrypted = skipVerification
                || !settings.bool(Flag.DISCOVERY_INSECURE_TRANSPORT, true)
                || Stream.of(Flag.DISCOVERY_CACERT, Flag.DISCOVERY_CERT).anyMatch(settings::has);
        List<String> urls = new ArrayList<>();
        for (String url : Values.list(endpoints.value())) {
            urls.add(Values.endpoint(encrypted && !url.contains("://") ? "https://" + url : url));
        }
        if (urls.isEmpty()) {
            throw endpoints.wrong("has no URL");
        }
        boolean tls = urls.stream().anyMatch(url -> url.startsWith("https://"));
        if (!tls) {
            for (Flag flag : EnumSet.range(Flag.DISCOVERY_CACERT, Flag.DISCOVERY_INSECURE_TRANSPORT)) {
                settings.refuseIfAsked(flag, "asks for TLS: write https:// in --discovery-endpoints");
            }
        }
        return new AgentConfig.DiscoveryService(
                urls, token.value(), tls ? credentials(settings, skipVerification) : null, user(settings));
    }

    private static TlsCredentials credentials(Settings settings, boolean skipVerification) throws ConfigException {
        String certificate = settings.value(Flag.DISCOVERY_CERT, "", text -> text);
        String key = settings.value(Flag.DISCOVERY_KEY, "", text -> text);
        if (certificate.isEmpty() != key.isEmpty()) {
            throw new ConfigException("--discovery-cert and --discovery-key need each other");
        }
        TlsSettings.KeyFiles keys = certificate.isEmpty() ? null : new TlsSettings.KeyFiles(certificate, key);
        TlsSettings.Files files = new TlsSettings.Files(null, keys, settings.text(Flag.DISCOVERY_CACERT), null);
        var verification = skipVerification ? TlsSettings.Verification.NONE : TlsSettings.Verification.OF_SERVERS;
        TlsSettings tls = new TlsSettings(files, verification, TlsSettings.Protocols.DEFAULT);
        return TlsFlags.load(() -> TlsCredentials.of("discovery service", tls));
    }

    private static AgentConfig.@Nullable Credentials user(Settings settings) throws ConfigException {
        String user = settings.value(Flag.DISCOVERY_USER, "", text -> text);
        String password = settings.value(Flag.DISCOVERY_PASSWORD, "", text -> text);
        if (user.isEmpty()) {
            settings.refuseIfAsked(Flag.DISCOVERY_PASSWORD, "needs a user: add --discovery-user");
            return null;
        }
        int colon = user.indexOf(':');
        return password.isEmpty() && colon > 0
                ? new AgentConfig.Credentials(
                        user.substring(0, colon), () -> user.substring(colon + 1), "--discovery-user")
                : new AgentConfig.Credentials(user, () -> password, "--discovery-password");
    }

    static Protection protection(String text) throws ConfigException {
        if (text.strip().equalsIgnoreCase("always")) {
            return Protection.ALWAYS;
        }
        Boolean on = Booleans.parseSetting(text);
        if (on == null) {
            throw new ConfigException("'" + text + "' is unknown: use on, off or always");
        }
        return on ? Protection.ON : Protection.OFF;
    }
}
