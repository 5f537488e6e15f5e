package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.discovery.access.AccessPolicy;
import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.registry.platform.settings.WatchedFile;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Parses the flags of authentication. */
final class AuthFlags {
    private static final Duration JWT_TTL = Duration.ofMinutes(5);
    private static final List<String> JWT_OPTIONS = List.of("sign-method", "pub-key", "priv-key", "ttl");

    private AuthFlags() {}

    static AgentConfig.Auth read(Settings settings, List<String> warnings) throws ConfigException {
        boolean readPermission = settings.bool(Flag.REQUIRE_READ_PERMISSION, false);
        if (readPermission && !settings.has(Flag.READ_USER)) {
            warnings.add(
                    "with --require-read-permission and authentication, DNS shows only what --read-user may read, and there is none");
        }
        MemberConfig.Auth defaults = MemberConfig.Auth.DEFAULT;
        Optional<MemberConfig.Jwt> jwt = settings.value(Flag.AUTH_TOKEN, Optional.empty(), text -> jwt(text, settings));
        int ttlSeconds =
                settings.number(Flag.AUTH_TOKEN_TTL, (int) defaults.tokenTtl().toSeconds(), 1, Integer.MAX_VALUE);
        int cost = settings.number(Flag.BCRYPT_COST, defaults.bcryptCost(), 4, 31);
        return new AgentConfig.Auth(
                new MemberConfig.Auth(jwt.orElse(null), Duration.ofSeconds(ttlSeconds), cost),
                credentials(settings, Flag.AGENT_USER, Flag.AGENT_PASSWORD_FILE, warnings),
                credentials(settings, Flag.READ_USER, Flag.READ_PASSWORD_FILE, warnings),
                settings.choice(Flag.ANONYMOUS_HOSTS, AccessPolicy.Hosts.LOCAL, "local", "all", "none"),
                readPermission);
    }

    /** Parses {@code simple} or {@code jwt,pub-key=FILE,priv-key=FILE,sign-method=RS256,ttl=10m}. */
    private static Optional<MemberConfig.Jwt> jwt(String text, Settings settings) throws ConfigException {
        List<String> parts = Values.list(text);
        if (Values.word(parts.isEmpty() ? "" : parts.get(0), "simple", "jwt").equals("simple")) {
            return Optional.empty();
        }
        Map<String, String> options = new HashMap<>();
        for (String part : parts.subList(1, parts.size())) {
            Map.Entry<String, String> option = Values.pair(part);
            if (!JWT_OPTIONS.contains(option.getKey())) {
                throw new ConfigException(
                        "unknown option '" + option.getKey() + "': use " + String.join(", ", JWT_OPTIONS));
            }
            if (options.put(option.getKey(), option.getValue()) != null) {
                throw new ConfigException(option.getKey() + " is given twice");
            }
        }
        String method = options.get("sign-method");
        if (method == null) {
            throw new ConfigException("jwt needs sign-method, for example sign-method=RS256");
        }
        String ttl = options.get("ttl");
        WatchedFile<byte[]> publicKey = key(options.get("pub-key"), settings);
        WatchedFile<byte[]> privateKey = key(options.get("priv-key"), settings);
        Duration lifetime = ttl == null ? JWT_TTL : Values.duration(ttl);
        return Optional.of(new MemberConfig.Jwt(method, publicKey, privateKey, lifetime));
    }

    /** Only a member loads the file. */
    private static @Nullable WatchedFile<byte[]> key(@Nullable String name, Settings settings) {
        if (name == null) {
            return null;
        }
        WatchedFile<byte[]> file = new WatchedFile<>("--auth-token", Path.of(name), (path, content) -> content);
        settings.files().add(file);
        return file;
    }

    private static AgentConfig.@Nullable Credentials credentials(
            Settings settings, Flag user, Flag file, List<String> warnings) throws ConfigException {
        Settings.Setting name = settings.get(user);
        Settings.Setting password = settings.get(file);
        if (name == null && password == null) {
            return null;
        }
        if (name == null || password == null) {
            throw new ConfigException(user + " and " + file + " are needed together");
        }
        WatchedFile<String> text = new WatchedFile<>(file.toString(), Path.of(password.value()), TextFile::decode);
        try {
            text.load();
        } catch (IOException e) {
            throw password.wrong(String.valueOf(e.getMessage()));
        }
        String first = TokenFormats.passwordIn(text.value());
        if (first.isEmpty() || text.value().strip().contains("\n")) {
            warnings.add(text + " does not have exactly one line: only its first line is the password");
        }
        if (!first.equals(first.strip())) {
            warnings.add(text + ": the spaces at the start or end of its first line are part of the password");
        }
        settings.files().add(text);
        return new AgentConfig.Credentials(name.value(), () -> TokenFormats.passwordIn(text.value()), text.toString());
    }
}
