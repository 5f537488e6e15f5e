package dev.rollcall.agent.server.config.flags;

import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.YamlNode;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Parses the YAML file of {@code --config-file}, in etcd's format: keys are flag names, and TLS and socket flags have
 * sections. Unlike in etcd, an unknown key is an error.
 */
record ConfigFile(Path file, Settings settings) {
    /** Sections, with the prefix that their keys have as flags. */
    private static final Map<String, String> SECTIONS =
            Map.of("client-transport-security", "", "peer-transport-security", "peer-", "socket-options", "socket-");

    /** Keys of the TLS sections whose flag has another name, with the prefix of their section. */
    private static final Map<String, String> KEYS = Map.of(
            "allowed-cn", "client-cert-allowed-cn",
            "allowed-hostname", "client-cert-allowed-hostname",
            "peer-allowed-cn", "peer-cert-allowed-cn",
            "peer-allowed-hostname", "peer-cert-allowed-hostname");

    /** Durations that etcd's file gives in nanoseconds. */
    private static final Set<Flag> NANOSECONDS = EnumSet.of(
            Flag.GRPC_KEEPALIVE_MIN_TIME,
            Flag.GRPC_KEEPALIVE_INTERVAL,
            Flag.GRPC_KEEPALIVE_TIMEOUT,
            Flag.WATCH_PROGRESS_NOTIFY_INTERVAL);

    /** Adds the file's values to {@code settings}. */
    static void read(Path file, String text, Settings settings) throws ConfigException {
        try {
            YamlNode root = YamlNode.parse(file, text);
            if (root instanceof YamlNode.Mapping mapping) {
                new ConfigFile(file, settings).read(mapping);
            } else if (root != null) {
                throw new ConfigException(root.place() + ": the file must be a mapping of keys to values");
            }
        } catch (ConfigException e) {
            throw e.line().startsWith(file.toString()) ? e : new ConfigException(file + ": " + e.line());
        }
    }

    private void read(YamlNode.Mapping mapping) throws ConfigException {
        for (YamlNode.Entry entry : mapping.entries().values()) {
            String section = SECTIONS.get(entry.key());
            boolean known =
                    section != null || Settings.flag(entry.key()) != null || EtcdFlags.named(entry.key()) != null;
            if (!known && entry.isTemplate() && Settings.nearest(entry.key()) == null) {
                continue;
            }
            if (section != null && entry.value() instanceof YamlNode.Mapping keys) {
                for (YamlNode.Entry key : keys.entries().values()) {
                    String flag = section + key.key();
                    put(KEYS.getOrDefault(flag, flag), key);
                }
            } else if (section == null || !entry.isEmpty()) {
                put(entry.key(), entry);
            }
        }
    }

    private void put(String flag, YamlNode.Entry entry) throws ConfigException {
        List<String> values = entry.texts().stream()
                .filter(text -> !text.isBlank())
                .map(text -> withUnit(flag, text))
                .toList();
        if (!settings.set(flag, file + ": " + entry.place() + ": " + entry.key(), values)) {
            throw new ConfigException(
                    entry.place() + ": unknown key '" + entry.key() + "': " + Settings.hint(flag, ""));
        }
    }

    /** Adds the unit to a duration in nanoseconds. */
    private static String withUnit(String name, String text) {
        Flag flag = Settings.flag(name);
        boolean bare = text.chars().allMatch(Character::isDigit);
        return bare && flag != null && NANOSECONDS.contains(flag) ? text + "ns" : text;
    }
}
