package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.JsonReader;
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
        command.refuseIf(parts.length > 2, "name the instance once: as SERVICE/ID, or with a separate ID");
        for (String part : parts) {
            // An unset variable of a script must not select all instances, and dots would change the path of the
            // request.
            boolean invalid = part.isBlank() || part.equals(".") || part.equals("..");
            command.refuseIf(invalid, "'" + part + "' is not the name of a service or the ID of an instance");
        }
        return new InstanceName(parts[0], parts.length == 2 ? parts[1] : "");
    }

    /** Like {@link #parse}, for a command that takes no ID. */
    static InstanceName ofService(RemoteCommand command, String service) {
        InstanceName name = parse(command, service, null);
        command.refuseIf(name.hasId(), command.name() + " is for a service, not for an instance: omit /" + name.id());
        return name;
    }

    /** Names the instance of a record by its label, because several agents can have the same registered ID. */
    static InstanceName of(JsonReader instance) {
        return new InstanceName(RegisteredNames.service(instance), instance.text("id"));
    }

    /** Refuses a target such as {@code primary.db}, whose instances can be others by the time that a change is undone. */
    InstanceName requireWhole(AgentHttp http) {
        JsonReader subset = http.subset(service);
        if (subset != null) {
            throw new CommandException("'" + service + "' is a part of the service " + RegisteredNames.service(subset)
                    + ": this command needs the name of the service itself; rollcall instances '" + service
                    + "' lists the IDs");
        }
        return this;
    }

    boolean hasId() {
        return !id.isEmpty();
    }

    /** Returns the DNS label of the service. */
    String label() {
        return Labels.of(service);
    }

    String servicePath() {
        return "/v1/services/" + label();
    }

    String path() {
        return servicePath() + "/instances/" + HttpCall.escape(id);
    }

    @Override
    public String toString() {
        return hasId() ? service + "/" + id : service;
    }
}
