package dev.rollcall.agent.adapters.kubernetes;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Checks the dependency rules of the sync. */
@AnalyzeClasses(
        packages = "dev.rollcall.agent.adapters.kubernetes",
        importOptions = ImportOption.DoNotIncludeTests.class)
class KubernetesRulesTest {
    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            slices().matching("dev.rollcall.agent.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PUBLIC_APIS_ONLY = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.vertx..impl..",
                    "io.vertx..internal..",
                    "io.netty..internal..",
                    "io.fabric8..impl..",
                    "io.fabric8..internal..");

    @ArchTest
    static final ArchRule HELP_WITHOUT_THE_CLIENT = noClasses()
            .that()
            .belongToAnyOf(KubernetesCommand.class)
            .should()
            .dependOnClassesThat()
            .resideInAPackage("io.fabric8..");
}
