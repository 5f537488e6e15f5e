package dev.rollcall.registry.core.register;

import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.DefinitionJson;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.Status;
import io.vertx.core.json.JsonObject;
import java.util.List;

/**
 * Opens saved definitions that a request could not register. Each gets a {@link CheckAction.Refused} check, so that its instance is
 * critical with the reason, and the definition is saved again as it was.
 */
final class SavedDefinitions {
    private static final List<String> CHECK_FIELDS = List.of("checks", "tagChecks", "portCheck");

    private SavedDefinitions() {}

    /** @throws InvalidServiceException if the service has no name or no id */
    static ServiceDefinition service(JsonObject saved) {
        try {
            return DefinitionJson.decode(saved).requireUsable();
        } catch (InvalidServiceException | IllegalArgumentException invalid) {
            return refused(validPart(saved), saved, invalid);
        }
    }

    /** Returns the definition that is checked in place of a stored external one. */
    static ServiceDefinition served(ServiceDefinition stored) {
        try {
            return stored.requireUsable();
        } catch (InvalidServiceException invalid) {
            return refused(stored, DefinitionJson.encode(stored), invalid);
        }
    }

    private static ServiceDefinition refused(ServiceDefinition shown, JsonObject saved, RuntimeException invalid) {
        String reason = "not valid, register the service again: " + invalid.getMessage();
        CheckAction refused = new CheckAction.Refused(CheckAction.Type.TTL, reason, saved.encode(), true);
        return shown.withChecks(List.of(critical(refused).build())).withCheckIds();
    }

    /** Returns the service with each field that is valid, so that its owner and operators recognize it. */
    private static ServiceDefinition validPart(JsonObject saved) {
        JsonReader names = new JsonReader(saved).require("name", "id");
        ServiceDefinition valid = ServiceDefinition.named(Labels.of(names.text("name")))
                .id(Labels.of(names.text("id")))
                .withoutPortCheck()
                .build();
        for (String field : saved.fieldNames()) {
            try {
                if (!CHECK_FIELDS.contains(field)) {
                    valid = DefinitionJson.decode(DefinitionJson.encode(valid).put(field, saved.getValue(field)));
                }
            } catch (InvalidServiceException | IllegalArgumentException invalid) {
                // The refused check has the reason, and keeps the field.
            }
        }
        return valid;
    }

    /** Decodes a check of the node. */
    static CheckDefinition check(JsonObject saved) {
        try {
            return DefinitionJson.decodeCheck(saved);
        } catch (InvalidServiceException | IllegalArgumentException invalid) {
            String reason = "not valid, register the check again: " + invalid.getMessage();
            return critical(new CheckAction.Refused(CheckAction.Type.TTL, reason, saved.encode(), false))
                    .id(new JsonReader(saved).text("id"))
                    .build();
        }
    }

    /** Returns a check as an agent has it that runs no commands for its clients. */
    static CheckDefinition withoutCommand(CheckDefinition check) {
        if (!(check.action() instanceof CheckAction.Command)) {
            return check;
        }
        String reason = "the command is not run: start the agent with --enable-script-checks, or remove this check";
        String saved = DefinitionJson.encode(check).encode();
        return critical(new CheckAction.Refused(check.type(), reason, saved, false))
                .id(check.id())
                .name(check.name())
                .notes(check.notes())
                .tag(check.tag())
                .build();
    }

    /** Whether a check stands for the whole definition of its service, which only a new registration replaces. */
    static boolean standsForService(CheckDefinition check) {
        return check.action() instanceof CheckAction.Refused refused && refused.ofService();
    }

    /** It has no time after which the instance is deregistered, because it says nothing about the process. */
    private static CheckDefinition.Builder critical(CheckAction refused) {
        return CheckDefinition.of(refused).initialStatus(Status.CRITICAL);
    }
}
