package dev.rollcall.client.wire;

/** What the starter needs of a registration beyond its API. Every registration can be cast to it. */
public interface RegistrationInternal {
    /** Starts or ends the drain of {@code rollcall drain SERVICE/ID}, without waiting for the agent. */
    void setDrained(boolean drained, String reason);

    /** Returns the registered address; empty until an agent has told it. */
    String address();
}
