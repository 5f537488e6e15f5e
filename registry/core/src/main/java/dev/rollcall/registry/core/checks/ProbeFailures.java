package dev.rollcall.registry.core.checks;

import dev.rollcall.registry.core.checks.CheckResult.Outcome;
import io.netty.channel.ChannelException;
import io.netty.channel.ConnectTimeoutException;
import io.netty.handler.ssl.NotSslRecordException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathBuilderException;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.util.List;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Maps the exception of a failed probe to a result: either the service failed, or the agent could not run the probe.
 *
 * <p>Netty's native transport reports every {@code connect} error except an unreachable network as a {@link
 * ConnectException}. Only the kernel's error text distinguishes a refused connection from a lack of local ports.
 */
final class ProbeFailures {
    /** Kernel error texts that concern this process or machine, with a remedy for the operator. */
    private record LocalError(String text, String remedy) {}

    private static final List<LocalError> LOCAL_ERRORS = List.of(
            new LocalError("Too many open files in system", "raise fs.file-max"),
            new LocalError("Too many open files", "raise the agent's limit (ulimit -n, LimitNOFILE=)"),
            new LocalError("System error", "probably too many open files, see ulimit -n and LimitNOFILE="),
            new LocalError(
                    "Cannot assign requested address", "no local port is free, or the address family is disabled"),
            new LocalError("Address already in use", "no local port is free"),
            new LocalError("Address family not supported", "the address family is disabled on this machine"),
            new LocalError("No buffer space available", "the kernel's network memory is exhausted"),
            new LocalError("Cannot allocate memory", "the machine's memory is exhausted"),
            new LocalError("Operation not permitted", "a local firewall or sandbox forbids it"),
            new LocalError("Permission denied", "a local firewall or sandbox forbids it"));

    private static final Pattern DROPPED = Pattern.compile("(?i)connection (was )?(closed|reset)|broken pipe");

    private ProbeFailures() {}

    /** Returns the result of a probe that ended with this exception. */
    static CheckResult result(long timeoutMs, Throwable failure) {
        String local = localReason(failure);
        if (local != null) {
            return new CheckResult(Outcome.INCONCLUSIVE, local);
        }
        if (failure instanceof TimeoutException
                || failure instanceof ConnectTimeoutException
                || message(failure).contains("Connection timed out")) {
            return new CheckResult(Outcome.SILENT, "no response within " + timeoutMs + " ms");
        }
        if (failure instanceof NoRouteToHostException) {
            // The native transport reports a missing local route and a host that is down with the same exception.
            return new CheckResult(Outcome.FAIL, "host or network unreachable");
        }
        if (failure instanceof ConnectException) {
            return new CheckResult(Outcome.REFUSED, "connection refused");
        }
        String tls = tlsReason(failure);
        if (tls != null) {
            return new CheckResult(Outcome.FAIL, tls);
        }
        return new CheckResult(isDropped(failure) ? Outcome.DROPPED : Outcome.FAIL, message(failure));
    }

    /** Whether the other side has closed the connection. Vert.x and the native transport tell that only in their messages. */
    static boolean isDropped(Throwable failure) {
        return failure instanceof ClosedChannelException
                || DROPPED.matcher(message(failure)).find()
                || (failure.getCause() != null && isDropped(failure.getCause()));
    }

    /**
     * Returns why the agent could not run the probe or receive the response; null if the failure concerns the target.
     */
    private static @Nullable String localReason(Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof LocalFailureException) {
                return message(cause);
            }
            if (cause instanceof OutOfMemoryError || cause instanceof RejectedExecutionException) {
                return "the agent is out of memory, threads or queue space: " + message(cause);
            }
            if (cause instanceof IllegalStateException) {
                return "the agent's client rejected the request: " + message(cause); // for example because it is closed
            }
            String text = message(cause);
            String local = localError(text);
            if (local != null) {
                return local;
            }
            if (cause instanceof BindException || (cause instanceof ChannelException && cause.getCause() == null)) {
                return "cannot open a socket: " + text;
            }
        }
        return null;
    }

    /** Returns a kernel error about this process or machine with its remedy; null if the text contains none. */
    static @Nullable String localError(String text) {
        for (LocalError error : LOCAL_ERRORS) {
            if (text.contains(error.text())) {
                return error.text() + ": " + error.remedy();
            }
        }
        return null;
    }

    private static String message(Throwable failure) {
        String text = failure.getMessage();
        return text == null ? failure.getClass().getSimpleName() : text;
    }

    /** Returns the reason and a remedy for a failed TLS handshake; null for other failures, or if the message is sufficient. */
    static @Nullable String tlsReason(Throwable failure) {
        // The innermost cause is the most specific.
        String inner = failure.getCause() == null ? null : tlsReason(failure.getCause());
        return inner != null ? inner : specificTlsReason(failure);
    }

    private static @Nullable String specificTlsReason(Throwable cause) {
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
