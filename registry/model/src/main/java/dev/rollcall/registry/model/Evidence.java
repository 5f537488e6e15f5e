package dev.rollcall.registry.model;

import java.util.Locale;

/**
 * What one agent knows about an instance beyond its record. {@link Rank#of} turns both into a rank. It is never stored.
 *
 * @param reason why the record is unconfirmed
 * @param finding of the last probe from this agent that counts
 * @param kept whether it fails together with so many others that {@link ServiceRules#protectBelow} applies
 */
public record Evidence(Reason reason, Finding finding, boolean kept) {
    /** The lease of the record lives, the table is current, and the link to its site is up. */
    public static final Evidence NONE = new Evidence(Reason.NONE, Finding.UNKNOWN);

    /** A suspect that has not been probed. */
    public static final Evidence LEASE_EXPIRED = new Evidence(Reason.LEASE_EXPIRED, Finding.UNKNOWN);

    public Evidence(Reason reason, Finding finding) {
        this(reason, finding, false);
    }

    /** What keeps the store from confirming a record. */
    public enum Reason {
        NONE(""),
        LEASE_EXPIRED("the lease has expired"),
        NO_STORE("this agent reaches no quorum of the store"),
        LINK_LOST("the link to the site is lost"),
        SAVED("this agent has read the list from its disk"),
        OWN_CHECK("the store lacks the latest status from this agent"),
        AGENT_MISSING("its agent is missing"),
        HANDOVER("its agent has stopped for a restart"),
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

        /** Whether it concerns this instance alone, so that the other endpoints of its service can be confirmed. */
        public boolean singlesOut() {
            return this == AGENT_MISSING || this == HANDOVER || this == ADDRESS_GUESSED;
        }

        /** Whether nothing but a probe can speak for the instance any more. */
        public boolean needsProof() {
            return this == LEASE_EXPIRED || this == LINK_LOST;
        }
    }

    /** The result of a probe of the default port. */
    public enum Finding {
        UNKNOWN,
        REACHED,
        /** Every port seems open, because a proxy accepts the connections of this agent. */
        INTERCEPTED,
        /** The port is open, and its server is asked no more, because it may count each probe as a failed login. */
        SPARED,
        /** No response, which may also be a fault of this agent's own network. */
        SILENT,
        /** The connection is refused, or closed without a response. */
        REFUSED,
        /** It accepts connections after it was dead for its TTL, so another program may have its address. */
        REOPENED,
        /** Its address leads to a bridge of this host, and the instance runs on another host. */
        HIDDEN;

        public boolean hasFailed() {
            return this != UNKNOWN && this != REACHED && !showsOnlyThePort();
        }

        /** Whether a dead or frozen process would have the same result. */
        public boolean showsOnlyThePort() {
            return this == INTERCEPTED || this == SPARED;
        }
    }

    public boolean isConfirmed() {
        return reason == Reason.NONE;
    }

    /** Whether nothing but an open port speaks for the instance. */
    public boolean restsOnOpenPort() {
        return reason.needsProof() && finding.showsOnlyThePort();
    }

    public Evidence withKept(boolean isKept) {
        return new Evidence(reason, finding, isKept);
    }
}
