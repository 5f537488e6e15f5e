package dev.rollcall.storage.api;

/** What the store and the commands both have to know of invitations and authorities. */
public final class TrustRules {
    /** Java's clients accept five authorities between a certificate and the one that they trust. */
    public static final int KEPT_AUTHORITIES = 6;

    private TrustRules() {}

    /** Whether an invitation can admit a further key. */
    public static boolean isOpen(Invitation invitation, long nowMs) {
        return invitation.getUsed() < invitation.getUses() && invitation.getExpiresMs() > nowMs;
    }
}
