package dev.rollcall.agent.cli.http;

import dev.rollcall.registry.model.JsonReader;

/** Reads the registered names in responses, which have them only where they differ from the labels. */
public final class RegisteredNames {
    private RegisteredNames() {}

    /** Returns the name of the service of an instance or an event. */
    public static String service(JsonReader instance) {
        return instance.text(instance.has("name") ? "name" : "service");
    }

    /** Returns the name of an entry of {@code /v1/services}. */
    public static String ofSummary(JsonReader service) {
        return service.text(service.has("registeredName") ? "registeredName" : "name");
    }

    /** Names an instance in a message. Only its label is unique among all agents. */
    public static String instance(JsonReader instance) {
        return instance.text("id") + (instance.has("registeredId") ? " (" + instance.text("registeredId") + ")" : "");
    }
}
