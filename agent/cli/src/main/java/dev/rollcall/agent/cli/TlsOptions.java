package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** TLS options of commands that connect to an agent, with the names of {@code etcdctl}. */
final class TlsOptions {
    @Option(
            names = "--cacert",
            paramLabel = "FILE",
            description = "CA certificates that agents are verified with (default: $ROLLCALL_CACERT,"
                    + " else $ETCDCTL_CACERT, else the system's)")
    private @Nullable String ca;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "client certificate (default: $ROLLCALL_CERT, else $ETCDCTL_CERT)")
    private @Nullable String certificate;

    @Option(
            names = "--key",
            paramLabel = "FILE",
            description = "private key of --cert (default: $ROLLCALL_KEY, else $ETCDCTL_KEY)")
    private @Nullable String key;

    @Option(
            names = "--insecure-skip-tls-verify",
            arity = "0..1",
            paramLabel = "true|false",
            fallbackValue = "true",
            description = "accept any certificate, for tests only")
    private boolean skipVerification;

    @Option(
            names = "--insecure-transport",
            arity = "0..1",
            paramLabel = "true|false",
            fallbackValue = "true",
            description = "no TLS for endpoints without a scheme, unless another TLS option is given (default: true)")
    private boolean plainText = true;

    /** What the names of the options begin with. */
    private String prefix = "--";

    TlsOptions() {}

    /** The options of a second store. */
    TlsOptions(
            String prefix,
            @Nullable String ca,
            @Nullable String certificate,
            @Nullable String key,
            boolean skipVerification) {
        this.prefix = prefix;
        this.ca = ca;
        this.certificate = certificate;
        this.key = key;
        this.skipVerification = skipVerification;
    }

    boolean isGiven() {
        return ca != null || certificate != null || key != null || skipVerification;
    }

    /** Adds https to endpoints without a scheme if TLS is wanted, as {@code etcdctl} does. */
    List<StoreEndpoint> parse(String endpoints) {
        boolean tls = !plainText || skipVerification || ca != null || certificate != null;
        return Arrays.stream(endpoints.split(",", -1))
                .map(each -> StoreEndpoint.parse(tls && !each.contains("://") ? "https://" + each.strip() : each))
                .toList();
    }

    /** Returns the absolute paths of the given files by the names of their options, for another program. */
    Map<String, String> paths() {
        requireKeyPair();
        if (skipVerification) {
            throw new IllegalArgumentException(
                    "xDS clients always verify the agent: use --cacert instead of --insecure-skip-tls-verify");
        }
        Map<String, String> paths = new TreeMap<>();
        if (ca != null) {
            paths.put("cacert", ca);
        }
        if (certificate != null && key != null) {
            paths.putAll(Map.of("cert", certificate, "key", key));
        }
        paths.replaceAll((option, file) -> Path.of(file).toAbsolutePath().toString());
        return paths;
    }

    private void requireKeyPair() {
        if ((certificate == null) != (key == null)) {
            throw new CommandException(prefix + "cert and " + prefix + "key need each other");
        }
    }

    /** Reads the files; null if no option is given. */
    @Nullable
    TlsCredentials credentials() {
        requireKeyPair();
        if (ca == null && certificate == null && !skipVerification) {
            return null;
        }
        var client = certificate == null || key == null ? null : new TlsSettings.KeyFiles(certificate, key);
        var files = new TlsSettings.Files(null, client, ca, null);
        var verification = skipVerification ? TlsSettings.Verification.NONE : TlsSettings.Verification.OF_SERVERS;
        try {
            return TlsCredentials.of("client", new TlsSettings(files, verification, TlsSettings.Protocols.DEFAULT));
        } catch (IOException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        }
    }
}
