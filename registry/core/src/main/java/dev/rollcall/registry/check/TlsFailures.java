package dev.rollcall.registry.check;

import io.netty.handler.ssl.NotSslRecordException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import org.jspecify.annotations.Nullable;

/** Translates TLS handshake exceptions of a check into a reason and a remedy. */
final class TlsFailures {
    private TlsFailures() {}

    /** Returns one line; null if this is not a TLS failure or its own message is sufficient. */
    static @Nullable String reason(Throwable failure) {
        // The innermost cause is the most specific.
        String inner = failure.getCause() == null ? null : reason(failure.getCause());
        return inner != null ? inner : specificReason(failure);
    }

    private static @Nullable String specificReason(Throwable cause) {
        String text = String.valueOf(cause.getMessage());
        if (cause instanceof CertificateExpiredException) {
            return "the service's certificate has expired (" + text + "): renew it";
        }
        if (cause instanceof CertificateNotYetValidException) {
            return "the service's certificate is not valid yet (" + text + "): check the clocks of both machines";
        }
        if (cause instanceof CertPathBuilderException) {
            return "the service's certificate is not trusted: set --check-ca-file (ca-file in a services file) to a file with its CA";
        }
        if (cause instanceof NotSslRecordException) {
            return "the service does not use TLS on this port: use http://, tcp:// or grpc://, without tls";
        }
        if (cause instanceof CertificateException
                && (text.startsWith("No subject alternative") || text.startsWith("No name"))) {
            return "the service's certificate is for another host (" + text
                    + "): use a host in the check's URL that the certificate names";
        }
        return null;
    }
}
