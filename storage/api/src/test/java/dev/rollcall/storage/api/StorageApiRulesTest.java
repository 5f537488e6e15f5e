package dev.rollcall.storage.api;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Checks the dependency rules of the etcd messages and errors. */
@AnalyzeClasses(packages = "dev.rollcall.storage.api", importOptions = ImportOption.DoNotIncludeTests.class)
class StorageApiRulesTest {
    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            slices().matching("dev.rollcall.storage.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PUBLIC_APIS_ONLY = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..impl..", "io.vertx..internal..", "io.netty..internal..");
}
