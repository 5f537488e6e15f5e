package dev.rollcall.agent.cli;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;

/**
 * A service, and possibly one of its instances, as a user names them.
 *
 * @param id empty if the user has named only the service
 */
record InstanceName(String service, String id) {
    /** Accepts {@code SERVICE}, {@code SERVICE ID} and {@code SERVICE/ID}. Anything else is a usage error of the command. */
    static InstanceName parse(RemoteCommand command, String name, @Nullable String id) {
        String[] parts = (id == null ? name : name + "/" + id).split("/", -1);
        if (parts.length > 2) {
            throw command.usage("name the instance once: as SERVICE/ID, or with a separate ID");
        }
        for (String part : parts) {
            // An unset variable of a script must not select all instances, and dots would change the path of the
            // request.
            if (part.isBlank() || part.equals(".") || part.equals("..")) {
                throw command.usage("'" + part + "' is not the name of a service or the ID of an instance");
            }
        }
        return new InstanceName(parts[0], parts.length == 2 ? parts[1] : "");
    }

    boolean hasId() {
        return !id.isEmpty();
    }

    String servicePath() {
        return "/v1/services/" + encode(service);
    }

    String path() {
        return servicePath() + "/instances/" + encode(id);
    }

    static String encode(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
    }

    @Override
    public String toString() {
        return hasId() ? service + "/" + id : service;
    }
}
