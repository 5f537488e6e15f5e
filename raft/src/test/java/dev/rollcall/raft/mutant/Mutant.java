package dev.rollcall.raft.mutant;

import java.io.File;
import java.io.IOException;
import java.io.StringWriter;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.LongConsumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;

/**
 * Defective variant of the main sources, used to verify the simulator. A mutant file has a description of the defect,
 * then {@code seeds: <n>}, the number of seeds within which the simulator must detect it, then the diff.
 *
 * @param name file name without extension
 * @param what description of the defect
 * @param seeds maximum number of seeds
 * @param patches changes to the sources
 */
public record Mutant(String name, String what, int seeds, List<Patch> patches) {
    private static final String LIMIT = "seeds: ";

    /** Returns all mutants of the module under test, by name. */
    public static List<Mutant> all() throws IOException {
        try (Stream<Path> files = Files.list(module().resolve("src/test/mutants"))) {
            List<Mutant> mutants = new ArrayList<>();
            for (Path file : files.sorted().toList()) {
                mutants.add(read(file));
            }
            return mutants;
        }
    }

    private static Mutant read(Path file) throws IOException {
        List<String> lines = Files.readAllLines(file);
        StringBuilder what = new StringBuilder();
        int seeds = 0;
        for (String line : lines) {
            if (line.startsWith("--- ")) {
                break;
            } else if (line.startsWith(LIMIT)) {
                seeds = Integer.parseInt(line.substring(LIMIT.length()));
            } else {
                what.append(what.isEmpty() ? "" : " ").append(line);
            }
        }
        String name = file.getFileName().toString();
        if (!name.endsWith(".patch") || seeds == 0 || what.isEmpty()) {
            throw new IllegalArgumentException(file + " needs a description and '" + LIMIT + "<n>'");
        }
        return new Mutant(
                name.substring(0, name.length() - ".patch".length()), what.toString(), seeds, Patch.parse(lines));
    }

    /** Applies the patches to copies of the source files and compiles them against the unchanged classes. */
    public void compileInto(Path directory) throws IOException, Patch.DoesNotApply {
        List<Path> sources = new ArrayList<>();
        for (Patch patch : patches) {
            Path original = checkout().resolve(patch.path());
            if (!Files.exists(original)) {
                throw new Patch.DoesNotApply(patch.path() + " does not exist");
            }
            Path copy = Files.createDirectories(directory.resolve("source")).resolve(original.getFileName());
            Files.writeString(copy, patch.applyTo(Files.readString(original)));
            sources.add(copy);
        }
        Path classes = Files.createDirectories(directory.resolve("classes"));
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        StringWriter message = new StringWriter();
        try (StandardJavaFileManager files = compiler.getStandardFileManager(null, Locale.ROOT, null)) {
            List<String> options = List.of("-nowarn", "-proc:none", "-d", classes.toString(), "-cp", classPath());
            boolean compiled = compiler.getTask(
                            message, files, null, options, null, files.getJavaFileObjectsFromPaths(sources))
                    .call();
            if (!compiled) {
                throw new Patch.DoesNotApply("does not compile:\n" + message);
            }
        }
    }

    /**
     * Loads a simulator with the compiled mutant in a new class loader that shares only the JDK.
     *
     * @param seedRun runs one seed
     */
    public static LongConsumer simulator(Path directory, Class<? extends LongConsumer> seedRun)
            throws ReflectiveOperationException, MalformedURLException {
        List<URL> urls =
                new ArrayList<>(List.of(directory.resolve("classes").toUri().toURL()));
        for (String entry : classPath().split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        // Not closed, because classes are loaded during the runs.
        URLClassLoader loader = new URLClassLoader(urls.toArray(URL[]::new), ClassLoader.getPlatformClassLoader());
        return (LongConsumer)
                loader.loadClass(seedRun.getName()).getDeclaredConstructor().newInstance();
    }

    /** Returns the first seed with which a simulator detects this mutant, and prints the violation. */
    public long firstDetection(Path directory, Class<? extends LongConsumer> seedRun) throws Exception {
        compileInto(directory);
        LongConsumer simulator = simulator(directory, seedRun);
        Thread thread = Thread.currentThread();
        ClassLoader original = thread.getContextClassLoader();
        // Vert.x and SLF4J find their providers through this loader.
        thread.setContextClassLoader(simulator.getClass().getClassLoader());
        try {
            return LongStream.rangeClosed(1, seeds)
                    .filter(seed -> fails(simulator, seed))
                    .findFirst()
                    .orElseThrow(() -> new AssertionError("not detected: " + what));
        } finally {
            thread.setContextClassLoader(original);
        }
    }

    private boolean fails(LongConsumer simulator, long seed) {
        try {
            simulator.accept(seed);
            return false;
        } catch (AssertionError violation) {
            System.out.println(name + ", seed " + seed + ": "
                    + String.valueOf(violation.getMessage()).lines().findFirst().orElse(""));
            return true;
        }
    }

    private static String classPath() {
        return System.getProperty("java.class.path");
    }

    private static Path checkout() {
        Path directory = module();
        while (!Files.isDirectory(directory.resolve(".ci"))) {
            directory = Objects.requireNonNull(directory.getParent(), "not in a checkout");
        }
        return directory;
    }

    /** Directory of the module under test. */
    private static Path module() {
        return Path.of(System.getProperty("basedir", "")).toAbsolutePath();
    }
}
