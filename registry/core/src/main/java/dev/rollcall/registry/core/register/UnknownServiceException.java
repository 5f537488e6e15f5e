package dev.rollcall.registry.core.register;

import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.ServiceDefinition;

/** Thrown if a service, an instance or a check is not registered by this agent. */
public final class UnknownServiceException extends RuntimeException {
    private UnknownServiceException(String message) {
        super(message, null, false, false);
    }

    static UnknownServiceException service(String service) {
        return new UnknownServiceException(
                "service '" + service + "' is not registered by this agent: use a name that GET /v1/agent lists");
    }

    static UnknownServiceException instance(String service, String id) {
        return new UnknownServiceException(
                "service '" + service + "' with id '" + id + "' is not registered by this agent: register it first");
    }

    static UnknownServiceException check(ServiceDefinition service, String checkId) {
        return new UnknownServiceException("service " + service.name() + "/" + service.registeredId()
                + " has no check '" + checkId + "', only "
                + service.checks().stream().map(CheckDefinition::id).toList());
    }
}
