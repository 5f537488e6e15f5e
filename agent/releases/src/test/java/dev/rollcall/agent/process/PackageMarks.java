package dev.rollcall.agent.process;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.Location;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apiguardian.api.API;

/** Reads the {@link API} marks of packages from their class files. */
final class PackageMarks {
    private PackageMarks() {}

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
