package dev.rollcall.agent.discovery.definition;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.registry.platform.settings.YamlNode;
import io.vertx.core.json.JsonObject;
import java.io.IOException;

/** Reads a {@link ServiceForm} from each place that has one. */
public final class ServiceConfig {
    private ServiceConfig() {}

    public static ServiceDefinition ofFile(YamlNode node) throws ConfigException {
        return Forms.read(node.asMapping("a service"), ServiceForm.class, entry -> entry.definition(true));
    }

    /** Parses the body of a request whose path has this name and id. Throws an {@link InvalidServiceException}. */
    public static ServiceDefinition ofRequest(byte[] body, boolean isYaml, String name, String id) {
        try {
            YamlNode.Mapping mapping = YamlNode.parseBody(TextFile.decode("the body", body), isYaml);
            return Forms.read(mapping, ServiceForm.class, entry -> entry.definitionAt(name, id));
        } catch (ConfigException | IOException e) {
            throw new InvalidServiceException(String.valueOf(e.getMessage()));
        }
    }

    /** Reads what a route has made of a body. Throws an {@link InvalidServiceException}. */
    public static ServiceDefinition ofJson(JsonObject body) {
        try {
            return Forms.read(YamlNode.of(body, "the body"), ServiceForm.class, entry -> entry.definition(false));
        } catch (ConfigException e) {
            throw new InvalidServiceException(e.line());
        }
    }
}
