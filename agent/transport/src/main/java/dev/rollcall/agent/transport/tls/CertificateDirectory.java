package dev.rollcall.agent.transport.tls;

import dev.rollcall.agent.transport.tls.CertificateAuthority.Issued;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Use;
import dev.rollcall.agent.transport.tls.CertificateAuthority.Validity;
import dev.rollcall.storage.files.AtomicFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A directory with certificate authorities, each in files of its own, and the certificates that one of them issues. */
public final class CertificateDirectory {
    private final Path directory;
    private final String name;
    private final CertificateAuthority authority;

    private CertificateDirectory(Path directory, String name, CertificateAuthority authority) {
        this.directory = directory;
        this.name = name;
        this.authority = authority;
    }

    /**
     * Opens a directory. Creates it, and the authority, if they do not exist.
     *
     * @param name of the authority, whose files are {@code name.crt} and {@code name.key}
     * @param validity of a new authority
     */
    public static CertificateDirectory open(Path directory, String name, Validity validity) throws IOException {
        Files.createDirectories(directory);
        Path certificate = directory.resolve(name + ".crt");
        Path key = directory.resolve(name + ".key");
        if (Files.exists(certificate)) {
            if (!Files.exists(key)) {
                throw new IOException(certificate + " exists without " + key + ": copy the key here, or choose another"
                        + " directory for a new authority");
            }
            try {
                var authority = CertificateAuthority.read(Files.readAllBytes(certificate), Files.readAllBytes(key));
                return new CertificateDirectory(directory, name, authority);
            } catch (IOException e) {
                throw new IOException("cannot use " + certificate + " and " + key + ": " + e.getMessage(), e);
            }
        }
        CertificateDirectory created =
                new CertificateDirectory(directory, name, CertificateAuthority.create("rollcall " + name, validity));
        created.write(name, created.authority.pem());
        return created;
    }

    /**
     * Writes {@code name.crt} and {@code name.key}, which replace existing files.
     *
     * @param user common name of the certificate; null for none
     * @param hosts names and IP addresses that it is valid for
     */
    public TlsSettings.KeyFiles issue(
            String name, @Nullable String user, Use use, List<String> hosts, Validity validity) throws IOException {
        return write(name, authority.issue(user, use, hosts, validity));
    }

    /** The certificate of the authority. */
    public String caFile() {
        return directory.resolve(name + ".crt").toString();
    }

    private TlsSettings.KeyFiles write(String name, Issued issued) throws IOException {
        return new TlsSettings.KeyFiles(
                write(name + ".crt", issued.certificate(), "rw-r--r--"),
                write(name + ".key", issued.key(), "rw-------"));
    }

    /** A running agent that reads the file gets either the old or the new content. */
    private String write(String name, String content, String permissions) throws IOException {
        Path file = directory.resolve(name);
        try (AtomicFile next = new AtomicFile(directory.resolve(name + ".new"), permissions)) {
            next.write(content.getBytes(StandardCharsets.UTF_8));
            next.commit(file);
        }
        return file.toString();
    }
}
