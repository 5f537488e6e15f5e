package dev.rollcall.registry.platform.runtime;

import dev.rollcall.client.syntax.TextFile;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * The certificate authorities that are trusted where no CA file is given: those of Java's trust store, and those that curl finds in
 * PEM files. Only a package of Java copies a company's authority from the system's bundle into a trust store.
 */
public final class SystemAuthorities {
    /** The system property with the path of the system's bundle. */
    public static final String BUNDLE = "rollcall.ca.bundle";

    private static final Pattern CERTIFICATE =
            Pattern.compile("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----");
    private static final int MAX_FILE_MIB = 16;

    private SystemAuthorities() {}

    /** Whether any authorities are added to those of Java. */
    public static boolean hasPemFiles() {
        return !sources().isEmpty();
    }

    private static List<File> sources() {
        return Stream.of(System.getenv("SSL_CERT_FILE"), System.getenv("SSL_CERT_DIR"), System.getProperty(BUNDLE))
                .filter(Objects::nonNull)
                .flatMap(Pattern.compile(File.pathSeparator)::splitAsStream)
                .filter(name -> !name.isBlank())
                .map(File::new)
                .toList();
    }

    /** Reads the authorities, which blocks. */
    public static TrustManagerFactory load(Consumer<String> warnings) throws GeneralSecurityException, IOException {
        TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
        factory.init((KeyStore) null);
        if (!hasPemFiles()) {
            return factory;
        }
        List<Certificate> all =
                new ArrayList<>(List.of(((X509TrustManager) factory.getTrustManagers()[0]).getAcceptedIssuers()));
        for (File source : sources()) {
            int before = all.size();
            for (File file : Objects.requireNonNullElse(source.listFiles(File::isFile), new File[] {source})) {
                read(file, all, warnings);
            }
            if (source.isFile() && all.size() == before) {
                warnings.accept(source + " adds no trusted authority: it needs certificates in PEM");
            }
        }
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        for (Certificate authority : Set.copyOf(all)) {
            store.setCertificateEntry("ca-" + store.size(), authority);
        }
        factory.init(store);
        return factory;
    }

    private static void read(File file, List<Certificate> all, Consumer<String> warnings) {
        try {
            Matcher blocks = CERTIFICATE.matcher(
                    new String(TextFile.pem(TextFile.bytes(file.toPath(), MAX_FILE_MIB)), StandardCharsets.ISO_8859_1));
            while (blocks.find()) {
                try {
                    all.add(CertificateFactory.getInstance("X.509")
                            .generateCertificate(
                                    new ByteArrayInputStream(blocks.group().getBytes(StandardCharsets.ISO_8859_1))));
                } catch (GeneralSecurityException e) {
                    warnings.accept("an authority in " + file + " is not trusted: " + e.getMessage());
                }
            }
        } catch (IOException e) {
            warnings.accept("the authorities in " + file + " are not trusted: " + e.getMessage());
        }
    }
}
