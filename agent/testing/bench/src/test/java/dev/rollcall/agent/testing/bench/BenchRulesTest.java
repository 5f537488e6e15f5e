package dev.rollcall.agent.testing.bench;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.rollcall.client.fixture.MainClassesOnly;

/** Checks the dependency rules of the benchmarks. */
@AnalyzeClasses(packages = "dev.rollcall.agent.testing.bench", importOptions = MainClassesOnly.class)
class BenchRulesTest {
    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            slices().matching("dev.rollcall.agent.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PUBLIC_APIS_ONLY = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..impl..", "io.vertx..internal..", "io.netty..internal..");
}
