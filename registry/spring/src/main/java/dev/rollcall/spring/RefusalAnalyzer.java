package dev.rollcall.spring;

import dev.rollcall.client.RegistrationException;
import org.springframework.boot.diagnostics.AbstractFailureAnalyzer;
import org.springframework.boot.diagnostics.FailureAnalysis;

/** Reports a refused registration with the properties to check, instead of a stack trace. */
final class RefusalAnalyzer extends AbstractFailureAnalyzer<RegistrationException> {
    @Override
    protected FailureAnalysis analyze(Throwable failure, RegistrationException refusal) {
        String action = switch (refusal.httpStatus()) {
            case 0 -> "Check rollcall.ca-file, rollcall.cert-file and rollcall.key-file.";
            case 401, 403 ->
                "Set rollcall.token, or rollcall.registration.enabled=false if the application only calls other services.";
            default -> "Check rollcall.agents and rollcall.registration.*, and run 'rollcall doctor'.";
        };
        return new FailureAnalysis("Rollcall " + refusal.getMessage(), action, refusal);
    }
}
