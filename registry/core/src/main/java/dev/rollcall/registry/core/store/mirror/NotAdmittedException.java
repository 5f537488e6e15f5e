package dev.rollcall.registry.core.store.mirror;

/** The voter works, but this agent still waits in its queue. */
public final class NotAdmittedException extends RuntimeException {
    private static final long serialVersionUID = 1;

    NotAdmittedException() {
        super("waiting for admission: other agents are catching up at this agent's voter", null, false, false);
    }
}
