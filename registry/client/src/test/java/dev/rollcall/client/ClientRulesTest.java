package dev.rollcall.client;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;

@AnalyzeClasses(packages = "dev.rollcall.client", importOptions = ImportOption.DoNotIncludeTests.class)
class ClientRulesTest {
    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            SlicesRuleDefinition.slices().matching("dev.rollcall.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule BALANCING_IS_PURE = ArchRuleDefinition.classes()
            .that()
            .resideInAPackage("..balance..")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage("..balance..", "org.jspecify..", "java..");
}
