package dev.rollcall.agent.discovery.definition;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.TextFile;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.Values;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Parses an entry of the services file, which is also the body of a registration. Errors name line and column. */
public record ServiceConfig(boolean mayReadFiles) {
    private static final List<String> SERVICE_KEYS = List.of(
            "name",
            "service",
            "id",
            "address",
            "wan-address",
            "port",
            "ports",
            "zone",
            "weight",
            "warm-up",
            "tags",
            "meta",
            "ttl",
            "checks");

    public static ServiceDefinition ofFile(YamlNode entry) throws ConfigException {
        YamlNode.Mapping mapping = entry.asMapping("a service").known(SERVICE_KEYS);
        return new ServiceConfig(true).service(mapping, nameOf(mapping), null);
    }

    /** Parses the body of a request whose path has this name and id. Throws an {@link InvalidServiceException}. */
    public static ServiceDefinition ofRequest(byte[] body, String name, String id) {
        try {
            YamlNode.Mapping mapping = YamlNode.parseBody(TextFile.decode(Path.of("the body"), body))
                    .known(SERVICE_KEYS);
            return new ServiceConfig(false).service(mapping, agreed(mapping, "name", name), agreed(mapping, "id", id));
        } catch (ConfigException | IOException e) {
            throw new InvalidServiceException(String.valueOf(e.getMessage()));
        }
    }

    /** Parses a service that has no path. Throws an {@link InvalidServiceException}. */
    public static ServiceDefinition ofJson(JsonObject body) {
        try {
            YamlNode.Mapping mapping = YamlNode.parseBody(body.encode()).known(SERVICE_KEYS);
            return new ServiceConfig(false).service(mapping, nameOf(mapping), null);
        } catch (ConfigException e) {
            // The positions are not those of the caller's text.
            throw new InvalidServiceException(e.line().replaceFirst("^line \\d+, column \\d+: ", ""));
        }
    }

    private static String nameOf(YamlNode.Mapping mapping) throws ConfigException {
        boolean onlyAlias =
                mapping.entries().containsKey("service") && !mapping.entries().containsKey("name");
        return required(mapping, onlyAlias ? "service" : "name").text();
    }

    /** Many programs sort the keys that they write, so sorted names do not say which one was first. */
    private void requireDefaultPort(YamlNode.Mapping mapping, String name) throws ConfigException {
        List<String> ports =
                mapping.entriesOf("ports").stream().map(YamlNode.Entry::key).toList();
        boolean mayBeReordered = ports.equals(ports.stream().sorted().toList());
        if (ports.size() > 1 && mayBeReordered && !mapping.entries().containsKey("port")) {
            throw new ConfigException(
                    mapping.place() + ": the default port of " + name + " depends on the order of 'ports', which"
                            + " many tools sort: set 'port' to its name or number, as in 'port: " + ports.get(0) + "'");
        }
    }

    private static String agreed(YamlNode.Mapping mapping, String key, String ofPath) throws ConfigException {
        return mapping.value(key, ofPath, text -> {
            if (!Labels.of(text).equals(Labels.of(ofPath))) {
                throw new ConfigException((key.equals("service") ? "the name is '" : "the path has '") + ofPath
                        + "': make them agree, or remove the key");
            }
            return text;
        });
    }

    private ServiceDefinition service(YamlNode.Mapping mapping, String name, @Nullable String id)
            throws ConfigException {
        agreed(mapping, "service", name);
        if (mapping.entriesOf("ports").isEmpty()) {
            required(mapping, "port");
        }
        try {
            ServiceDefinition.Builder service =
                    ServiceDefinition.registeredAs(name).registeredId(id);
            for (YamlNode.Entry entry : mapping.entries().values()) {
                apply(service, mapping, entry);
            }
            ServiceDefinition built = service.build().requireUsable();
            requireDefaultPort(mapping, name);
            return built;
        } catch (InvalidServiceException e) {
            throw new ConfigException(mapping.place() + ": " + e.getMessage());
        }
    }

    private void apply(ServiceDefinition.Builder service, YamlNode.Mapping mapping, YamlNode.Entry entry)
            throws ConfigException {
        switch (entry.key()) {
            case "name", "service" -> {
                // Already read: the builder needs it.
            }
            case "port" -> {
                String given = entry.text();
                service.port(port(mapping.entriesOf("ports").stream()
                        .filter(named -> named.key().equalsIgnoreCase(given))
                        .findFirst()
                        .orElse(entry)));
            }
            case "ports" -> {
                for (YamlNode.Entry named : mapping.entriesOf("ports")) {
                    service.port(named.key(), port(named));
                }
            }
            case "id" -> service.registeredId(entry.text());
            case "address" -> service.address(entry.text());
            case "wan-address" -> service.wanAddress(entry.text());
            case "zone" -> service.zone(entry.text());
            case "weight" -> service.weight(entry.read(text -> (int) Values.number(text, 1, 65_535)));
            case "warm-up" -> service.warmUp(Duration.ofSeconds(entry.read(text -> (long) Values.seconds(text))));
            case "ttl" -> service.ttl(Duration.ofSeconds(entry.read(text -> (long) Values.seconds(text))));
            case "tags" -> {
                for (YamlNode tag : entry.value().asList("tags")) {
                    service.tag(tag.asText("a tag"));
                }
            }
            case "meta" -> {
                for (YamlNode.Entry meta : mapping.entriesOf("meta")) {
                    service.meta(meta.key(), meta.value().asTextOrEmpty(meta.key()));
                }
            }
            case "checks" -> {
                List<YamlNode> checks = entry.value().asList("checks");
                if (checks.isEmpty()) {
                    service.withoutPortCheck();
                }
                for (YamlNode check : checks) {
                    service.check(CheckConfig.parse(check.asMapping("a check"), mayReadFiles));
                }
            }
            default -> throw entry.unknown(SERVICE_KEYS);
        }
    }

    private static int port(YamlNode.Entry entry) throws ConfigException {
        return entry.read(text -> (int) Values.number(text, 1, 65_535));
    }

    private static YamlNode.Entry required(YamlNode.Mapping mapping, String key) throws ConfigException {
        YamlNode.Entry entry = mapping.entries().get(key);
        if (entry == null) {
            throw new ConfigException(mapping.place() + ": this service has no '" + key + "'");
        }
        return entry;
    }
}
