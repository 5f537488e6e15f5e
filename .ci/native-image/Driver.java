import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Map.entry;
import static java.util.stream.Collectors.joining;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.Queue;
import java.util.Set;
import java.util.UUID;
import java.util.jar.Manifest;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Translates the arguments of {@code native-image} and the configuration on the class path, and runs the builder. */
final class Driver {
    private static final Path TOOLCHAIN = Path.of(System.getProperty("toolchain"));
    private static final String BUILDER = "org.graalvm.nativeimage.builder";
    private static final String UNLOCK = "UnlockExperimentalVMOptions";
    private static final int USAGE_ERROR = 20;

    // The builder wants to know where each option comes from, and whether it was given in its stable form.
    private static final String USER = "user";
    private static final String DRIVER = "driver";
    private static final String STABLE = "+api";

    /** The toolchain has no libraries for the first three, and cannot make an executable that falls back on a JVM. */
    private static final List<String> DEFAULTS =
            List.of("-UseContainerSupport", "-UseSystemLocale", "-ForeignAPISupport", "FallbackThreshold=0");

    /** Whole arguments, and the builder's option for each. */
    private static final Map<String, String> FLAGS = Map.ofEntries(
            entry("--allow-incomplete-classpath", "+AllowIncompleteClasspath"),
            entry("--enable-http", "EnableURLProtocols=http"),
            entry("--enable-https", "EnableURLProtocols=https"),
            entry("--exact-reachability-metadata", "ThrowMissingRegistrationErrors="),
            entry("--gc=epsilon", "+UseEpsilonGC"),
            entry("--gc=serial", "+UseSerialGC"),
            entry("--install-exit-handlers", "+InstallExitHandlers"),
            entry("--link-at-build-time", "LinkAtBuildTime="),
            entry("--no-fallback", "FallbackThreshold=0"),
            entry("--report-unsupported-elements-at-runtime", "+ReportUnsupportedElementsAtRuntime"),
            entry("--silent", "+BuildOutputSilent"),
            entry("--static-nolibc", "+StaticExecutableWithDynamicLibC"),
            entry("-ea", "RuntimeAssertions=+"),
            entry("-g", "GenerateDebugInfo=2"));

    /** Arguments of the form NAME=VALUE, and the builder's option that takes the value. */
    private static final Map<String, String> OPTIONS = Map.ofEntries(
            entry("--add-exports", "AddExports"),
            entry("--add-opens", "AddOpens"),
            entry("--add-reads", "AddReads"),
            entry("--color", "Color"),
            entry("--enable-monitoring", "EnableMonitoringFeatures"),
            entry("--enable-native-access", "EnableNativeAccess"),
            entry("--enable-url-protocols", "EnableURLProtocols"),
            entry("--exact-reachability-metadata", "ThrowMissingRegistrationErrors"),
            entry("--features", "Features"),
            entry("--future-defaults", "FutureDefaults"),
            entry("--link-at-build-time", "LinkAtBuildTime"),
            entry("--native-compiler-options", "CCompilerOption"),
            entry("--parallelism", "NumberOfThreads"),
            entry("-march", "MicroArchitecture"));

    /** The files of metadata in the order in which they apply, and the builder's option that takes each. */
    private static final List<Map.Entry<String, String>> METADATA = List.of(
            entry("reachability-metadata.json", "ReachabilityMetadataResources"),
            entry("jni-config.json", "JNIConfigurationResources"),
            entry("foreign-config.json", "ForeignResources"),
            entry("reflect-config.json", "ReflectionConfigurationResources"),
            entry("resource-config.json", "ResourceConfigurationResources"),
            entry("proxy-config.json", "DynamicProxyConfigurationResources"),
            entry("serialization-config.json", "SerializationConfigurationResources"),
            entry("serialization-deny-config.json", "SerializationDenyConfigurationResources"),
            entry("predefined-classes-config.json", "PredefinedClassesConfigurationResources"));

    private static final Pattern QUOTED = Pattern.compile("\"(?:[^\"\\\\]++|\\\\.)*+\"|'(?:[^'\\\\]++|\\\\.)*+'");
    private static final Pattern COMMENT_OR_WORD = Pattern.compile("#.*|(?:" + QUOTED + "|\\S)++");

    private record Exclusion(Pattern entry, Pattern file) {
        boolean covers(Path classPathEntry, Path configuration) {
            return entry.matcher(classPathEntry.toString()).find()
                    && file.matcher(configuration.toString()).find();
        }
    }

    private final List<Exclusion> exclusions = new ArrayList<>();
    private final Set<Path> classPath = new LinkedHashSet<>();
    private final List<String> javaArgs = new ArrayList<>();
    private final List<String> jvmOptions = new ArrayList<>();
    private final List<String> builderOptions = new ArrayList<>();
    private final Map<String, String> environment = new HashMap<>();
    private Path directory = Path.of("").toAbsolutePath();
    private String mainClass;
    private String imageName;
    private int operands;
    private boolean verbose;
    private boolean dryRun;

    public static void main(String[] args) throws InterruptedException {
        try {
            Driver driver = new Driver();
            driver.readCommandLine(args);
            System.exit(driver.build());
        } catch (IllegalArgumentException | IOException e) {
            System.err.println("native-image: " + (e instanceof IOException ? e : e.getMessage()));
            System.exit(USAGE_ERROR);
        }
    }

    private void readCommandLine(String[] args) throws IOException {
        Queue<String> all = new ArrayDeque<>(words(System.getenv().getOrDefault("NATIVE_IMAGE_OPTIONS", ""), false));
        for (String arg : args) {
            all.addAll(arg.startsWith("@") ? words(Files.readString(Path.of(arg.substring(1))), true) : List.of(arg));
        }
        List<String> ordered = new ArrayList<>();
        while (!all.isEmpty()) {
            String arg = all.remove();
            switch (arg) {
                case "--exclude-config" ->
                    exclusions.add(new Exclusion(Pattern.compile(next(all, arg)), Pattern.compile(next(all, arg))));
                case "--verbose" -> verbose = true;
                case "--dry-run" -> dryRun = true;
                default -> ordered.add(arg);
            }
        }
        DEFAULTS.forEach(option -> hosted(option, DRIVER));
        hosted("CLibraryPath=" + TOOLCHAIN.resolve("clib"), DRIVER);
        apply(ordered, USER);
        require(mainClass != null, "name the main class");
        if (classPath.isEmpty()) {
            addEntry(Path.of("."));
        }
    }

    /** Applies arguments from left to right. The configuration of a class path applies where the path is given. */
    private void apply(List<String> args, String origin) throws IOException {
        Queue<String> rest = new ArrayDeque<>(args);
        boolean unlocked = false;
        while (!rest.isEmpty()) {
            String arg = rest.remove();
            switch (arg) {
                case "-cp", "-classpath", "--class-path" -> addClassPath(next(rest, arg));
                case "-o" -> imageName = next(rest, arg);
                case "--add-exports", "--add-opens", "--add-reads", "--enable-native-access" ->
                    apply(arg + "=" + next(rest, arg), origin);
                case "--exclude-config", "--verbose", "--dry-run" ->
                    throw new IllegalArgumentException(arg + " belongs on the command line, not in " + origin);
                case "-H:+" + UNLOCK -> unlocked = true;
                case "-H:-" + UNLOCK -> {
                    require(unlocked, arg + " from " + origin + " follows no -H:+" + UNLOCK);
                    unlocked = false;
                }
                default -> apply(arg, origin);
            }
        }
    }

    private void apply(String arg, String origin) throws IOException {
        String[] parts = arg.split("=", 2);
        String name = parts[0];
        boolean hasValue = parts.length == 2;
        String value = hasValue ? parts[1] : "";
        if (FLAGS.containsKey(arg)) {
            hosted(FLAGS.get(arg), origin + STABLE);
        } else if (OPTIONS.containsKey(name) && hasValue) {
            hosted(OPTIONS.get(name) + "=" + value, origin + STABLE);
        } else if (name.matches("--initialize-at-(build|run)-time")) {
            String time = name.contains("build") ? ":build_time" : ":run_time";
            hosted("ClassInitialization=" + String.join(time + ",", value.split(",")) + time, origin + STABLE);
        } else if (name.equals("--class-path")) {
            addClassPath(value);
        } else if (arg.matches("-O[bs0-9]")) {
            hosted("Optimize=" + arg.substring(2), origin + STABLE);
        } else if (arg.matches("-H:([+-]\\w+|\\w+=.*)")) {
            switch (name) {
                case "-H:Class" -> mainClass = value;
                case "-H:Name" -> imageName = value;
                case "-H:Path" -> directory = Path.of(value).toAbsolutePath();
                default -> hosted(arg.substring(3), origin);
            }
        } else if (arg.startsWith("-R:")) {
            builderOptions.add(arg);
        } else if (arg.matches("-[DJ].+")) {
            jvmOptions.add(arg.replaceFirst("^-J", ""));
        } else if (name.matches("-E.+")) {
            String variable = name.substring(2);
            environment.put(variable, hasValue ? value : System.getenv().getOrDefault(variable, ""));
        } else if (arg.startsWith("-") || !origin.equals(USER) || operands == 2) {
            throw new IllegalArgumentException("unknown argument '" + arg + "' from " + origin);
        } else if (operands++ == 0) {
            mainClass = arg;
        } else {
            imageName = arg;
        }
    }

    private void hosted(String option, String origin) {
        int endOfName = option.contains("=") ? option.indexOf('=') : option.length();
        builderOptions.add("-H:" + option.substring(0, endOfName) + "@" + origin + option.substring(endOfName));
    }

    private void addClassPath(String entries) throws IOException {
        for (String entry : entries.split(":")) {
            Path path = Path.of(entry).toAbsolutePath();
            for (Path match : path.endsWith("*") ? jars(path.getParent()) : List.of(path)) {
                addEntry(match);
            }
        }
    }

    /** The jars that a manifest names follow their jar on the class path, but their configuration applies first. */
    private void addEntry(Path path) throws IOException {
        Path entry = Files.exists(path) ? path.toRealPath() : path;
        if (!classPath.add(entry)) {
            return;
        }
        if (!Files.isRegularFile(entry)) {
            readConfiguration(entry, entry);
            return;
        }
        try (FileSystem jar = FileSystems.newFileSystem(entry)) {
            Path manifest = jar.getPath("META-INF/MANIFEST.MF");
            try (InputStream in =
                    Files.exists(manifest) ? Files.newInputStream(manifest) : InputStream.nullInputStream()) {
                for (String other : split(new Manifest(in).getMainAttributes().getValue("Class-Path"))) {
                    addEntry(entry.resolveSibling(other));
                }
            }
            readConfiguration(entry, jar.getPath("/"));
        }
    }

    private void readConfiguration(Path entry, Path root) throws IOException {
        for (Path file : find(entry, root, "native-image.properties")) {
            Properties properties = new Properties();
            try (InputStream in = Files.newInputStream(file)) {
                properties.load(in);
            }
            require(
                    !properties.containsKey("ForceOnModulePath"),
                    entry + " needs a module path, which is not supported");
            String here = root.relativize(file.getParent()).toString();
            properties.replaceAll((key, value) -> value.toString().replace("${.}", here));
            imageName = properties.getProperty("ImageName", imageName);
            javaArgs.addAll(split(properties.getProperty("JavaArgs")));
            apply(split(properties.getProperty("Args")), file.toUri().toString());
        }
        for (Map.Entry<String, String> kind : METADATA) {
            for (Path file : find(entry, root, kind.getKey())) {
                hosted(kind.getValue() + "=" + root.relativize(file), file.toUri() + STABLE);
            }
        }
    }

    private List<Path> find(Path entry, Path root, String name) throws IOException {
        Path base = root.resolve("META-INF/native-image");
        try (Stream<Path> files = Files.isDirectory(base) ? Files.walk(base) : Stream.empty()) {
            return files.filter(file -> file.endsWith(name))
                    .filter(file -> exclusions.stream().noneMatch(exclusion -> exclusion.covers(entry, file)))
                    .toList();
        }
    }

    private int build() throws IOException, InterruptedException {
        Path image = directory.resolve(imageName != null ? imageName : mainClass.toLowerCase(Locale.ROOT));
        require(Files.isDirectory(image.getParent()), "the directory " + image.getParent() + " does not exist");
        require(!Files.isDirectory(image), image + " is a directory");
        hosted("Class=" + mainClass, DRIVER);
        hosted("Path=" + image.getParent(), DRIVER);
        hosted("Name=" + image.getFileName(), DRIVER);
        hosted(
                "ImageBuildID="
                        + UUID.nameUUIDFromBytes(builderOptions.toString().getBytes(UTF_8)),
                DRIVER);

        ProcessBuilder builder = new ProcessBuilder(command()).inheritIO();
        // Classes that are initialized at build time could copy the environment into the executable.
        builder.environment().keySet().retainAll(Set.of("PATH", "PWD", "HOME", "LANG", "LC_ALL"));
        builder.environment().put("USE_NATIVE_IMAGE_JAVA_PLATFORM_MODULE_SYSTEM", "true");
        builder.environment().putAll(environment);
        if (verbose || dryRun) {
            builder.command().forEach(System.out::println);
        }
        return dryRun ? 0 : builder.start().waitFor();
    }

    private List<String> command() throws IOException {
        List<String> command = new ArrayList<>(List.of(
                System.getProperty("java.home") + "/bin/java",
                "@" + System.getProperty("jvm.options"),
                "@" + TOOLCHAIN.resolve("exports"),
                "-Dorg.graalvm.version=" + System.getProperty("toolchain.version"),
                "--upgrade-module-path=" + TOOLCHAIN.resolve("compiler.jar"),
                "--module-path=" + join(jars(TOOLCHAIN.resolve("modules")))));
        command.addAll(javaArgs);
        command.addAll(jvmOptions);
        command.add("--module=" + BUILDER + "/com.oracle.svm.hosted.NativeImageGeneratorRunner");
        // The builder ends when this file is gone, so also when this process is killed.
        Collections.addAll(
                command, "-keepalive", "/proc/" + ProcessHandle.current().pid() + "/comm");
        Collections.addAll(command, "-imagecp", join(classPath));
        command.addAll(builderOptions);
        return command;
    }

    private static List<Path> jars(Path directory) throws IOException {
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> file.toString().endsWith(".jar"))
                    .sorted()
                    .toList();
        }
    }

    private static String join(Collection<Path> paths) {
        return paths.stream().map(Path::toString).collect(joining(":"));
    }

    /** Splits at white space outside of quotes. With {@code escapes}, a backslash in quotes escapes itself or a quote. */
    private static List<String> words(String text, boolean escapes) {
        return COMMENT_OR_WORD
                .matcher(text)
                .results()
                .map(MatchResult::group)
                .filter(word -> !word.startsWith("#"))
                .map(word -> QUOTED.matcher(word).replaceAll(quoted -> {
                    String inner = word.substring(quoted.start() + 1, quoted.end() - 1);
                    return Matcher.quoteReplacement(escapes ? inner.replaceAll("\\\\(.)", "$1") : inner);
                }))
                .toList();
    }

    private static List<String> split(String value) {
        return value == null || value.isBlank()
                ? List.of()
                : List.of(value.strip().split("\\s+"));
    }

    private static String next(Queue<String> rest, String option) {
        require(!rest.isEmpty(), option + " lacks a value");
        return rest.remove();
    }

    private static void require(boolean condition, String message) {
        if (!condition) {
            throw new IllegalArgumentException(message);
        }
    }
}
