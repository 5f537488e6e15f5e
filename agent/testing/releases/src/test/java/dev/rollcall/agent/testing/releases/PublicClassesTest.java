package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** What is {@code public} in the public packages is exactly the API that the manual lists. */
class PublicClassesTest {
    private static final Pattern ROW = Pattern.compile("(?m)^\\| `(dev\\.rollcall[\\w.]*)` \\|[^|]*\\|(.*)");
    private static final Pattern CLASS = Pattern.compile("`([\\w.]+)`");

    private static final List<JavaClass> PUBLIC = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests()).importPackages(JavaApiIT.PUBLIC_PACKAGES).stream()
                    .filter(type -> JavaApiIT.PUBLIC_PACKAGES.contains(type.getPackageName()))
                    .filter(type -> type.getModifiers().contains(JavaModifier.PUBLIC))
                    .toList();

    @Test
    void theManualListsThePublicClasses() throws IOException {
        Set<String> listed = ROW.matcher(Files.readString(Release.CHECKOUT.resolve("docs/reference/java-packages.md")))
                .results()
                .flatMap(row -> CLASS.matcher(row.group(2)).results().map(name -> row.group(1) + "." + name.group(1)))
                .collect(Collectors.toCollection(TreeSet::new));
        Set<String> built = PUBLIC.stream()
                .map(type -> type.getName().replace('$', '.'))
                .collect(Collectors.toCollection(TreeSet::new));
        assertEquals(listed, built);
    }

    @Test
    void noSignatureHasAnInternalType() {
        List<String> leaks = PUBLIC.stream()
                .flatMap(type -> type.getMembers().stream())
                .filter(member -> member.getModifiers().contains(JavaModifier.PUBLIC))
                .filter(member -> member.getAllInvolvedRawTypes().stream().anyMatch(PublicClassesTest::isInternal))
                .map(member -> member.getFullName())
                .toList();
        assertEquals(List.of(), leaks);
    }

    private static boolean isInternal(JavaClass type) {
        return type.getPackageName().startsWith("dev.rollcall") && !PUBLIC.contains(type.getBaseComponentType());
    }
}
