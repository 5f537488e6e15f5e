package dev.rollcall.net;

import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;

/** Checks the dependency rules of this module. */
@AnalyzeClasses(
        packages = {"dev.rollcall.net", "dev.rollcall.common"},
        importOptions = ImportOption.DoNotIncludeTests.class)
class NetRulesTest {
    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            slices().matching("dev.rollcall.(**)").should().beFreeOfCycles();
}
