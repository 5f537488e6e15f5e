package dev.rollcall.agent.process;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.JavadocLikePackageFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiHasAccessModifier;
import japicmp.model.JApiParameter;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apiguardian.api.API;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Compares the public packages of each release with this build, for source and binary compatibility. The release alone
 * decides which packages are public, so no mark of this build takes one out of the comparison.
 */
class JavaApiIT {
    private static final Path DATA = Release.CHECKOUT.resolve("agent/releases/src/test/resources/java-api");

    @ParameterizedTest
    @MethodSource(Release.ALL)
    void keepsThePublicPackagesOf(Release release) throws IOException {
        Set<String> breaks = breaks(release);
        Path file = DATA.resolve(release.name() + "-exclusions.txt");
        List<String> excluded = Files.exists(file) ? lines(file) : List.of();
        List<String> unexpected =
                breaks.stream().filter(found -> !excluded.contains(found)).toList();
        List<String> stale =
                excluded.stream().filter(line -> !breaks.contains(line)).toList();
        assertAll(
                () -> assertTrue(
                        unexpected.isEmpty(),
                        "This build breaks programs of release " + release + ". Keep these, deprecated if need be:\n"
                                + String.join("\n", unexpected) + "\n"),
                () -> assertTrue(
                        stale.isEmpty(),
                        "These exclusions match nothing. Delete them from " + file + ":\n" + String.join("\n", stale)
                                + "\n"));
    }

    /** Each incompatible change, as the member and the kind of change. */
    private static Set<String> breaks(Release release) throws IOException {
        List<Path> released = new ArrayList<>(List.of(release.jar()));
        try (Stream<Path> lib = Files.list(release.jar().resolveSibling("lib"))) {
            lib.sorted().forEach(released::add);
        }
        // The jar of the artifact rollcall-agent is not among the libraries of the agent.
        Path all = release.tree().resolve("agent/all/target");
        if (Files.isDirectory(all)) {
            try (Stream<Path> files = Files.list(all)) {
                files.filter(JavaApiIT::isOurs).forEach(released::add);
            }
        }
        List<Path> current = Stream.of(System.getProperty("java.class.path").split(File.pathSeparator))
                .map(entry -> Path.of(entry).toAbsolutePath().normalize())
                .filter(Files::isRegularFile)
                .filter(entry -> entry.toString().endsWith(".jar"))
                .toList();

        Set<String> packages = publicPackages(release, released);
        var options = new JarArchiveComparatorOptions();
        options.setAccessModifier(AccessModifier.PROTECTED);
        options.setNoAnnotations(true);
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(released.stream().map(Path::toString).toList());
        options.setNewClassPath(current.stream().map(Path::toString).toList());
        packages.forEach(name -> options.getFilters().getIncludes().add(new JavadocLikePackageFilter(name, true)));

        Set<String> breaks = new TreeSet<>();
        Set<String> compared = new TreeSet<>();
        for (JApiClass type : new JarArchiveComparator(options).compare(archives(released), archives(current))) {
            if (type.getOldClass().isPresent()) {
                compared.add(type.getOldClass().get().getPackageName());
                collect(type, breaks);
            }
        }
        assertTrue(
                compared.containsAll(packages),
                "release " + release + " has classes in " + compared + ", but its public packages are " + packages);
        return breaks;
    }

    /** The packages that the release marks as public. A release without marks has a list of them. */
    private static Set<String> publicPackages(Release release, List<Path> jars) throws IOException {
        Path list = DATA.resolve(release.name() + "-packages.txt");
        Set<String> packages = new TreeSet<>();
        if (Files.exists(list)) {
            packages.addAll(lines(list));
        } else {
            PackageMarks.in(jars.stream().filter(JavaApiIT::isOurs).toList()).forEach((name, status) -> {
                if (status != API.Status.INTERNAL) {
                    packages.add(name);
                }
            });
        }
        assertFalse(packages.isEmpty(), "release " + release + " marks no package as public: list them in " + list);
        return packages;
    }

    private static void collect(JApiClass type, Set<String> breaks) {
        String name = type.getFullyQualifiedName();
        add(name, type, breaks);
        if (type.getNewClass().isEmpty()) {
            return;
        }
        add(name + " extends", type.getSuperclass(), breaks);
        type.getInterfaces().forEach(each -> add(name + " implements " + each.getFullyQualifiedName(), each, breaks));
        visible(type.getFields()).forEach(field -> add(name + "#" + field.getName(), field, breaks));
        visible(type.getConstructors()).forEach(constructor -> addBehavior(name + "#new", constructor, breaks));
        visible(type.getMethods()).forEach(method -> {
            String member = addBehavior(name + "#" + method.getName(), method, breaks);
            add(member, method.getReturnType(), breaks);
        });
    }

    /** Leaves out what the release hides. New members stay: an abstract one breaks implementations. */
    private static <T extends JApiHasAccessModifier> Stream<T> visible(List<T> members) {
        return members.stream()
                .filter(member -> member.getAccessModifier()
                        .getOldModifier()
                        .map(old -> old == AccessModifier.PUBLIC || old == AccessModifier.PROTECTED)
                        .orElse(true));
    }

    private static String addBehavior(String name, JApiBehavior behavior, Set<String> breaks) {
        String member = behavior.getParameters().stream()
                .map(JApiParameter::getType)
                .collect(Collectors.joining(", ", name + "(", ")"));
        add(member, behavior, breaks);
        behavior.getParameters().forEach(parameter -> add(member, parameter, breaks));
        return member;
    }

    private static void add(String member, JApiCompatibility element, Set<String> breaks) {
        for (JApiCompatibilityChange change : element.getCompatibilityChanges()) {
            if (!change.isBinaryCompatible() || !change.isSourceCompatible()) {
                breaks.add(member + ": " + change.getType());
            }
        }
    }

    /** Our jars as one set, because a class may move from one to another. */
    private static List<JApiCmpArchive> archives(List<Path> jars) {
        return jars.stream()
                .filter(JavaApiIT::isOurs)
                .map(jar -> new JApiCmpArchive(jar.toFile(), "n.a."))
                .toList();
    }

    private static boolean isOurs(Path jar) {
        return jar.toFile().getName().matches("rollcall.*(?<!-tests|-sources|-javadoc)\\.jar");
    }

    private static List<String> lines(Path file) throws IOException {
        return Files.readAllLines(file).stream()
                .filter(line -> !line.isBlank() && !line.startsWith("#"))
                .toList();
    }
}
