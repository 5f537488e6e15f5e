package dev.rollcall.agent.discovery.catalog;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * Loads Hazelcast and the one package that uses it. An installation has Hazelcast beside this jar, but not on its class path: a JVM
 * keeps the list of files of each jar there in its heap, and Hazelcast's takes 1.5 MiB, although most agents never need an index.
 */
final class IndexLoader extends URLClassLoader {
    private static final String PACKAGE = IndexLoader.class.getPackageName() + ".hazelcast.";

    private static @Nullable ClassLoader loader;

    private IndexLoader(URL own, URL hazelcast) {
        super(new URL[] {own, hazelcast}, IndexLoader.class.getClassLoader());
    }

    /** Starts an empty index. */
    static InstanceIndex start() {
        try {
            return (InstanceIndex) Class.forName(PACKAGE + "HazelcastIndex", true, loader())
                    .getMethod("start")
                    .invoke(null);
        } catch (InvocationTargetException e) {
            throw new IllegalStateException(e.getCause());
        } catch (ReflectiveOperationException | URISyntaxException e) {
            throw new IllegalStateException(e);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static synchronized ClassLoader loader() throws IOException, URISyntaxException {
        if (loader == null) {
            ClassLoader parent = IndexLoader.class.getClassLoader();
            loader = parent.getResource("com/hazelcast/core/Hazelcast.class") == null ? ofInstallation() : parent;
        }
        return loader;
    }

    private static IndexLoader ofInstallation() throws IOException, URISyntaxException {
        URL own = IndexLoader.class.getProtectionDomain().getCodeSource().getLocation();
        Path lib = Path.of(own.toURI()).resolveSibling(".").normalize();
        try (DirectoryStream<Path> jars = Files.newDirectoryStream(lib, "hazelcast-*.jar")) {
            for (Path jar : jars) {
                return new IndexLoader(own, jar.toUri().toURL());
            }
        }
        throw new IOException("Hazelcast is missing in " + lib + ": install Rollcall again");
    }

    /** The parent has the classes of the package too, but cannot link them. */
    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!name.startsWith(PACKAGE)) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            Class<?> loaded = findLoadedClass(name);
            return loaded == null ? findClass(name) : loaded;
        }
    }
}
