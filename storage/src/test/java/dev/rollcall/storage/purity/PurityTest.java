package dev.rollcall.storage.purity;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks the pure packages, and that the rules detect violations. */
class PurityTest {
    private static final String ROOT = "dev.rollcall.storage";
    private static final String[] PURE = Stream.of("mvcc", "lease", "auth", "member", "apply", "row")
            .map(name -> ROOT + "." + name + "..")
            .toArray(String[]::new);

    private static final JavaClasses MAIN = new ClassFileImporter()
            .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS)
            .withImportOption(location -> !location.contains("/storage/api/") && !location.contains("/storage/files/"))
            .importPackages(ROOT);
    private static final JavaClasses IMPURE = new ClassFileImporter().importClasses(Impure.class.getDeclaredClasses());

    @Test
    void purePackagesArePure() {
        assertTrue(MAIN.contain(ROOT + ".apply.ReplicatedState"));
        PurityRules.pure(PURE).forEach(rule -> rule.check(MAIN));
    }

    @Test
    void packagesHaveNoCycles() {
        slices().matching(ROOT + ".(*)..").should().beFreeOfCycles().check(MAIN);
    }

    @Test
    void onlySqlitePackageUsesSql() {
        PurityRules.sqlOnlyIn(ROOT + ".sqlite..").check(MAIN);
    }

    @Test
    void rulesDetectEveryImpurity() {
        List<String> violations = PurityRules.pure(ROOT + ".purity..").stream()
                .flatMap(rule -> rule.evaluate(IMPURE).getFailureReport().getDetails().stream())
                .toList();
        for (Class<?> impure : Impure.class.getDeclaredClasses()) {
            assertTrue(
                    violations.stream().anyMatch(line -> line.contains("$" + impure.getSimpleName() + ".")),
                    impure.getName());
        }
    }

    @Test
    void rulesDetectSqlInOtherPackages() {
        assertTrue(PurityRules.sqlOnlyIn(ROOT + ".sqlite..").evaluate(IMPURE).hasViolation());
    }
}
