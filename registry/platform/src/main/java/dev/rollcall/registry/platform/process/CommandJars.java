package dev.rollcall.registry.platform.process;

import dev.rollcall.registry.platform.runtime.Platform;
import java.io.File;
import java.net.MalformedURLException;
import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.util.List;

/** The jars of a command that has a directory beside {@code lib}. On the class path, they would cost each agent memory. */
public final class CommandJars {
    private CommandJars() {}

    public static boolean isInstalled(String command) {
        return Platform.CURRENT.isJvm() && !jars(command).isEmpty();
    }

    /** Adds the jars to the context class loader, in which {@link java.util.ServiceLoader} and the libraries search. */
    public static void load(String command, boolean withLibraries) {
        URL[] jars = jars(command).stream()
                .filter(jar -> withLibraries || jar.getName().startsWith("rollcall-"))
                .map(CommandJars::url)
                .toArray(URL[]::new);
        Thread.currentThread().setContextClassLoader(new URLClassLoader(jars, CommandJars.class.getClassLoader()));
    }

    private static List<File> jars(String command) {
        URL own = CommandJars.class.getProtectionDomain().getCodeSource().getLocation();
        URI place = URI.create(own.toString()).resolve("../" + command);
        File[] jars = place.isAbsolute() ? new File(place).listFiles((in, name) -> name.endsWith(".jar")) : null;
        return jars == null ? List.of() : List.of(jars);
    }

    private static URL url(File jar) {
        try {
            return jar.toURI().toURL();
        } catch (MalformedURLException e) {
            throw new IllegalStateException(e);
        }
    }
}
