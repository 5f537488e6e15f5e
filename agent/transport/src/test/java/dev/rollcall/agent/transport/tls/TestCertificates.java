package dev.rollcall.agent.transport.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.asn1.x509.CRLReason;
import org.bouncycastle.cert.X509v2CRLBuilder;
import org.bouncycastle.operator.OperatorCreationException;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;

/** Writes the files of a certificate authority and its certificates into a directory. */
final class TestCertificates {
    private final Path directory;
    private CertificateAuthority authority;

    TestCertificates(Path directory) throws IOException {
        this.directory = directory;
        this.authority = replaceAuthority();
    }

    /** Creates a new authority, which has not issued the existing certificates. */
    CertificateAuthority replaceAuthority() throws IOException {
        return replaceAuthority(valid(-1, 10));
    }

    CertificateAuthority replaceAuthority(CertificateAuthority.Validity validity) throws IOException {
        authority = CertificateAuthority.create("test", validity);
        write("ca.crt", authority.pem().certificate());
        return authority;
    }

    static CertificateAuthority.Validity valid(int fromDays, int toDays) {
        Instant now = Instant.now();
        return new CertificateAuthority.Validity(
                now.plusSeconds(fromDays * 86_400L), now.plusSeconds(toDays * 86_400L));
    }

    String write(String name, String content) throws IOException {
        return Files.writeString(directory.resolve(name), content).toString();
    }

    TlsSettings.KeyFiles issue(
            String name, CertificateAuthority.Use use, List<String> hosts, CertificateAuthority.Validity validity)
            throws IOException {
        return write(name, authority.issue(name, use, hosts, validity));
    }

    TlsSettings.KeyFiles write(String name, CertificateAuthority.Issued issued) throws IOException {
        return new TlsSettings.KeyFiles(write(name + ".crt", issued.certificate()), write(name + ".key", issued.key()));
    }

    String file(String name) {
        return directory.resolve(name).toString();
    }

    /** Writes a revocation list in PEM. */
    String revoke(String... names) throws IOException {
        X509Certificate issuer = certificate("ca.crt");
        X509v2CRLBuilder crl = new X509v2CRLBuilder(
                X500Name.getInstance(issuer.getSubjectX500Principal().getEncoded()), Date.from(Instant.now()));
        for (String name : names) {
            BigInteger serial = certificate(name + ".crt").getSerialNumber();
            crl.addCRLEntry(serial, Date.from(Instant.now()), CRLReason.keyCompromise);
        }
        try {
            byte[] encoded = crl.build(new JcaContentSignerBuilder("SHA256withECDSA")
                            .build(Pem.privateKey(authority.pem().key().getBytes(StandardCharsets.US_ASCII))))
                    .getEncoded();
            return write("revoked.crl", Pem.write("X509 CRL", encoded));
        } catch (OperatorCreationException e) {
            throw new IOException(e);
        }
    }

    private X509Certificate certificate(String name) throws IOException {
        return Pem.certificates(Files.readAllBytes(directory.resolve(name))).get(0);
    }
}
