package dev.rollcall.agent.transport.net;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

/**
 * Distinguishes names that do not exist from failed lookups. Only the resolver's error message contains the difference; the
 * launcher sets a locale with English messages.
 */
final class LookupErrors {
    private static final Path HOSTS = Path.of("/etc/hosts");

    /** Messages of glibc, musl and macOS for a name that does not exist or has no address. */
    private static final List<String> NO_SUCH_NAME = List.of(
            "Name or service not known",
            "No address associated with hostname",
            "Name does not resolve",
            "Name has no usable address",
            "nodename nor servname provided");

    private LookupErrors() {}

    /**
     * Returns an {@link UnknownHostException} if the name does not exist, else another exception with the reason as its
     * cause. Both have the same message, because callers log each change of the message.
     */
    static IOException translate(String host, UnknownHostException error) {
        return translate(host, error, HOSTS);
    }

    static IOException translate(String host, UnknownHostException error, Path hostsFile) {
        String message = "the host name " + host + " cannot be resolved";
        String reason = String.valueOf(error.getMessage());
        reason = reason.substring(reason.indexOf(": ") + 1).strip();
        try {
            // Without a free file descriptor the resolver skips /etc/hosts and asks a name server, which does not know
            // names that are only in the file.
            boolean listed = isListed(host, hostsFile);
            if (!listed && NO_SUCH_NAME.stream().anyMatch(reason::contains)) {
                return new UnknownHostException(message);
            }
        } catch (FileSystemException e) {
            reason = String.valueOf(e.getReason());
        } catch (IOException e) {
            reason = String.valueOf(e.getMessage());
        }
        return new IOException(message, new IOException(reason));
    }

    private static boolean isListed(String host, Path hostsFile) throws IOException {
        try (Stream<String> lines = Files.lines(hostsFile, StandardCharsets.ISO_8859_1)) {
            return lines.map(line -> line.replaceFirst("#.*", "").strip().split("\\s+"))
                    .anyMatch(fields -> Arrays.stream(fields).skip(1).anyMatch(host::equalsIgnoreCase));
        } catch (NoSuchFileException | AccessDeniedException e) {
            return false; // as the resolver does
        }
    }
}
