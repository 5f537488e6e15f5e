package dev.rollcall.agent.adapters.eureka;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.Status;
import java.util.List;
import java.util.stream.Stream;

/** The status of an instance in Eureka's API. The order is alphabetical, as in the hash of a list. */
enum EurekaStatus {
    DOWN(Status.CRITICAL),
    OUT_OF_SERVICE(Status.DRAINING),
    STARTING(Status.STARTING),
    UNKNOWN(Status.CRITICAL),
    UP(Status.PASSING);

    /** The status of an instance that reports this one. */
    final Status reported;

    EurekaStatus(Status reported) {
        this.reported = reported;
    }

    /** @param what names the value in the error */
    static EurekaStatus parse(String what, String text) {
        return Stream.of(values())
                .filter(status -> status.name().equalsIgnoreCase(text))
                .findFirst()
                .orElseThrow(() -> new InvalidServiceException(what + " has to be one of " + List.of(values())));
    }

    /** Whether the process is ready, so that an override decides. */
    boolean isRunning() {
        return this == UP || this == OUT_OF_SERVICE;
    }
}
