package dev.rollcall.registry.platform.runtime;

import dev.rollcall.client.syntax.PemBlocks;
import dev.rollcall.registry.platform.settings.TextFile;
import java.io.File;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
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

    private static final String BEGIN = "-----BEGIN CERTIFICATE-----";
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
            // As for curl, a damaged certificate does not end the trust in the others.
            for (String block : TextFile.read(file.toPath(), MAX_FILE_MIB).split("(?=" + BEGIN + ")", -1)) {
                try {
                    all.addAll(block.startsWith(BEGIN) ? PemBlocks.certificates(block) : List.of());
                } catch (GeneralSecurityException e) {
                    warnings.accept("an authority in " + file + " is not trusted: " + e.getMessage());
                }
            }
        } catch (IOException e) {
            warnings.accept("the authorities in " + file + " are not trusted: " + e.getMessage());
        }
    }
}
