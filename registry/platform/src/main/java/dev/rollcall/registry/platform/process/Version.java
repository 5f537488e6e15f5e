package dev.rollcall.registry.platform.process;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;

/** Version of this build and of the APIs that it implements. */
public final class Version {
    /** Version of Rollcall, set by the build. */
    public static final String ROLLCALL = read("version");

    /** Commit of this build: 12 hexadecimal digits, with {@code -dirty} for a changed tree; {@code unknown} without Git. */
    public static final String COMMIT = read("commit");

    /** The etcd release whose API is implemented. */
    public static final String ETCD_SERVER = "3.7.1";

    /** The cluster version that members report. */
    public static final String ETCD_CLUSTER = "3.7.0";

    /** The minor release before that version. */
    public static final String ETCD_BEFORE = "3.6";

    /** The storage version that members report. */
    public static final String STORAGE = "3.7.0";

    /** The Consul release whose HTTP API is implemented in parts; clients compare it with the one that they need. */
    public static final String CONSUL = "1.20.0";

    private Version() {}

    private static String read(String name) {
        Properties build = new Properties();
        try (InputStream file = Version.class.getResourceAsStream("version.properties")) {
            build.load(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return build.getProperty(name);
    }
}
