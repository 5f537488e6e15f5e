package dev.rollcall.registry.model;

import org.jspecify.annotations.Nullable;

/**
 * How a check with TLS verifies the server's certificate.
 *
 * @param caFile PEM file with the trusted certificate authorities; null to use those of the system
 * @param verify false to accept any certificate for any host
 * @param serverName name that the check asks for and that the certificate must have; null for the host of the check
 */
public record CheckTls(
        @Nullable String caFile, boolean verify, @Nullable String serverName) {
    /** Verifies the host name and trusts the system's certificate authorities. */
    public static final CheckTls DEFAULT = new CheckTls(null, true);

    public CheckTls {
        boolean consistent = caFile == null || verify;
        Validation.check(
                consistent, "a CA file and disabled TLS verification contradict each other: remove one of them");
        if (serverName != null) {
            serverName = HostPort.requireHost("TLS server name", serverName);
        }
    }

    /** Expects the host of the check in the certificate. */
    public CheckTls(@Nullable String caFile, boolean verify) {
        this(caFile, verify, null);
    }

    /** @param name null or empty for the host of the check */
    public CheckTls withServerName(@Nullable String name) {
        return new CheckTls(caFile, verify, name == null || name.isEmpty() ? null : name);
    }
}
