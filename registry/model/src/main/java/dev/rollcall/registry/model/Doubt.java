package dev.rollcall.registry.model;

import java.util.Locale;

/**
 * Why an agent cannot take a record as confirmed, and what its probe has found. It is the opinion of the reading agent, and is
 * never stored.
 */
public record Doubt(Reason reason, Reach reach) {

    /** The lease of the record lives, the table is current, and the link to its site is up. */
    public static final Doubt NONE = new Doubt(Reason.NONE, Reach.UNKNOWN);

    /** A suspect that has not been probed. */
    public static final Doubt LEASE_EXPIRED = new Doubt(Reason.LEASE_EXPIRED, Reach.UNKNOWN);

    /** What keeps the store from confirming a record. */
    public enum Reason {
        NONE(""),
        LEASE_EXPIRED("the lease has expired"),
        NO_STORE("this agent reaches no quorum of the store"),
        LINK_LOST("the link to the site is lost"),
        SAVED("this agent has read the list from its disk"),
        OWN_CHECK("the store lacks the latest status from this agent"),
        AGENT_MISSING("its agent is missing"),
        ADDRESS_GUESSED("its address is that of a container: register the address of its host and the published port");

        private final String explanation;

        Reason(String explanation) {
            this.explanation = explanation;
        }

        /** Returns the name in responses and metrics, such as {@code link-lost}. */
        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', '-');
        }

        /** Returns a clause for operators. */
        public String explanation() {
            return explanation;
        }
    }

    /** The result of the last TCP connection from this agent to the default port. */
    public enum Reach {
        UNKNOWN,
        REACHED,
        /** No response, which may also be a fault of this agent's own network. */
        SILENT,
        REFUSED,
        /** It accepts connections after it was dead for its TTL, so another program may have its address. */
        REOPENED,
        /** Its address leads to a bridge of this host, and the instance runs on another host. */
        HIDDEN;

        public boolean hasFailed() {
            return this != UNKNOWN && this != REACHED;
        }
    }

    public boolean isConfirmed() {
        return reason == Reason.NONE;
    }
}
