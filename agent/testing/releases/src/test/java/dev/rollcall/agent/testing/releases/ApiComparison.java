package dev.rollcall.agent.testing.releases;

import dev.rollcall.agent.testing.releases.UpgradeTable.Break;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.ClassFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiHasAccessModifier;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import javassist.Modifier;

/** Finds the changes of public classes between two builds that break sources or binaries. */
final class ApiComparison {
    private ApiComparison() {}

    /** The libraries that the jars need have to be on the class path of this JVM. */
    static List<Break> breaks(Set<String> packages, List<Path> release, List<Path> later) {
        var options = new JarArchiveComparatorOptions();
        // With a stricter filter, japicmp would not report what has become private.
        options.setAccessModifier(AccessModifier.PRIVATE);
        options.setNoAnnotations(true);
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(classPath(release));
        options.setNewClassPath(classPath(later));
        options.getFilters().getIncludes().add((ClassFilter) type -> packages.contains(type.getPackageName()));

        List<Break> breaks = new ArrayList<>();
        for (JApiClass type : new JarArchiveComparator(options).compare(archives(release), archives(later))) {
            if (type.getOldClass()
                    .filter(old -> Modifier.isPublic(old.getModifiers()))
                    .isPresent()) {
                collect(type, breaks);
            }
        }
        return breaks;
    }

    /** A row of the changelog names a member as {@code Class.member}, and a constructor by its class. */
    private static void collect(JApiClass type, List<Break> breaks) {
        String qualified = type.getFullyQualifiedName();
        String name = qualified.substring(qualified.lastIndexOf('.') + 1).replace('$', '.');
        add(name, type, breaks);
        if (type.getNewClass()
                .filter(kept -> Modifier.isPublic(kept.getModifiers()))
                .isEmpty()) {
            return;
        }
        add(name, type.getSuperclass(), breaks);
        type.getInterfaces().forEach(implemented -> add(name, implemented, breaks));
        visible(type.getConstructors()).forEach(constructor -> add(name, constructor, breaks));
        visible(type.getFields()).forEach(field -> add(name + "." + field.getName(), field, breaks));
        visible(type.getMethods())
                .forEach(method -> Stream.<JApiCompatibility>concat(
                                Stream.of(method, method.getReturnType()), method.getParameters().stream())
                        .forEach(part -> add(name + "." + method.getName(), part, breaks)));
    }

    /** Leaves out what the release hides. New members stay: an abstract one breaks implementations. */
    private static <T extends JApiHasAccessModifier> Stream<T> visible(List<T> members) {
        return members.stream()
                .filter(member -> member.getAccessModifier()
                        .getOldModifier()
                        .map(old -> old == AccessModifier.PUBLIC || old == AccessModifier.PROTECTED)
                        .orElse(true));
    }

    private static void add(String name, JApiCompatibility element, List<Break> breaks) {
        element.getCompatibilityChanges().stream()
                .filter(change -> !change.isBinaryCompatible() || !change.isSourceCompatible())
                .forEach(change -> breaks.add(new Break(name + ": " + change.getType(), List.of(List.of(name)))));
    }

    private static List<String> classPath(List<Path> jars) {
        String[] libraries = System.getProperty("java.class.path").split(File.pathSeparator, -1);
        return Stream.concat(jars.stream().map(Path::toString), Stream.of(libraries))
                .toList();
    }

    private static List<JApiCmpArchive> archives(List<Path> jars) {
        return jars.stream()
                .map(jar -> new JApiCmpArchive(jar.toFile(), "n.a."))
                .toList();
    }
}
