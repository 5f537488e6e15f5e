package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.transport.tls.CertificateAuthority;
import dev.rollcall.agent.transport.tls.CertificateDirectory;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/**
 * Certificates for clusters whose clients and members use TLS.
 *
 * @param flags of a member, which mean the same to both products
 * @param client verifies the members
 */
record Encryption(List<String> flags, TlsCredentials client) {
    /** Creates the files in a directory. */
    static Encryption create(Path directory) throws IOException {
        CertificateAuthority.Validity validity = CertificateAuthority.Validity.of(Duration.ofDays(7));
        CertificateDirectory authority = CertificateDirectory.open(directory, "ca", validity);
        var files = authority.issue("member", null, CertificateAuthority.Use.PEER, List.of("127.0.0.1"), validity);
        List<String> flags = List.of(
                "--cert-file=" + files.certificate(),
                "--key-file=" + files.key(),
                "--peer-cert-file=" + files.certificate(),
                "--peer-key-file=" + files.key(),
                "--peer-trusted-ca-file=" + authority.caFile(),
                "--peer-client-cert-auth");
        TlsSettings.Files trusted = new TlsSettings.Files(null, null, authority.caFile(), null);
        TlsSettings tls = new TlsSettings(trusted, TlsSettings.Verification.OF_SERVERS, TlsSettings.Protocols.DEFAULT);
        return new Encryption(flags, TlsCredentials.of("bench", tls));
    }
}
