package dev.rollcall.agent.process;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.Location;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Reads the {@link API} marks of packages from their class files, or from the manual. */
final class PackageMarks {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(dev\\.rollcall[\\w.]*)` \\| `rollcall[^|]*\\| (.*)");

    private PackageMarks() {}

    /** The public packages that the manual of a checkout lists. */
    static Map<String, API.Status> listedIn(Path tree) throws IOException {
        Map<String, API.Status> listed = new TreeMap<>();
        ROW.matcher(Files.readString(tree.resolve("docs/reference/java-packages.md")))
                .results()
                .forEach(row -> listed.put(
                        row.group(1),
                        row.group(2).startsWith("deprecated") ? API.Status.DEPRECATED : API.Status.STABLE));
        return listed;
    }

    /** The status of each marked package in these jars or directories of classes. */
    static Map<String, API.Status> in(List<Path> classPath) {
        Map<String, API.Status> marks = new TreeMap<>();
        for (JavaClass info : new ClassFileImporter()
                .withImportOption(location -> location.contains("package-info"))
                .importLocations(
                        classPath.stream().map(Path::toUri).map(Location::of).toList())) {
            info.tryGetAnnotationOfType(API.class).ifPresent(mark -> marks.put(info.getPackageName(), mark.status()));
        }
        return marks;
    }
}
