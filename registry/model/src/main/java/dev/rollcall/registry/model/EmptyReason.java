package dev.rollcall.registry.model;

import java.util.List;
import java.util.Locale;

/**
 * Why a list has no endpoints. Every API shows this result.
 *
 * @param nearest a registered name that resembles an unknown one; empty for none
 */
public record EmptyReason(Kind kind, String nearest) {
    /** The causes, from the outermost part of a target to the state of its instances. */
    public enum Kind {
        NO_SUCH_SITE("the target names an unknown site"),
        NOT_REGISTERED("the service is not registered"),
        NO_SUCH_SUBSET("the service has instances, but none matches"),
        NO_SUCH_PORT("the service has instances, but none with that port"),
        ALL_DRAINED("all instances are drained"),
        ALL_STARTING("the instances are still starting"),
        ALL_FAILING("the instances fail their checks"),
        NONE_USABLE("the healthy instances have a weight of 0 or an invalid address");

        private final String text = name().toLowerCase(Locale.ROOT).replace('_', '-');
        private final String message;

        Kind(String message) {
            this.message = message;
        }

        /** The name in responses. */
        public String text() {
            return text;
        }
    }

    public EmptyReason(Kind kind) {
        this(kind, "");
    }

    /** A failing instance counts before a starting one, and both before a drained one. Requires some instances, and no endpoint among them. */
    public static EmptyReason of(List<ServiceInstance> instances) {
        Kind kind = Kind.ALL_DRAINED;
        for (ServiceInstance instance : instances) {
            Kind own = switch (instance.status()) {
                case DRAINING -> Kind.ALL_DRAINED;
                case STARTING -> Kind.ALL_STARTING;
                case CRITICAL -> Kind.ALL_FAILING;
                case PASSING, WARNING, SUSPECT -> Kind.NONE_USABLE;
            };
            kind = own.compareTo(kind) > 0 ? own : kind;
        }
        return new EmptyReason(kind);
    }

    /** Returns the text for a person. */
    public String message() {
        return nearest.isEmpty() ? kind.message : kind.message + "; did you mean '" + nearest + "'?";
    }
}
