package dev.rollcall.registry.model;

/**
 * What the writer of a record tells its readers about the process, beside its status.
 *
 * @param speaks the protocol in which the default port responds to a check
 * @param portOpen whether a critical instance has passed its checks before, and still accepts connections. See {@link
 *     ServiceRules#protectBelow}
 * @param handedOver whether its agent has stopped, so that nothing checks it until the next run
 */
public record Liveness(PortProtocol speaks, boolean portOpen, boolean handedOver) {
    public static final Liveness NONE = new Liveness(PortProtocol.NONE, false, false);

    public Liveness withPortOpen(boolean open) {
        return new Liveness(speaks, open, handedOver);
    }

    public Liveness withHandover(boolean handover) {
        return new Liveness(speaks, portOpen, handover);
    }
}
