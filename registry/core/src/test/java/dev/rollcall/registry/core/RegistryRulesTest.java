package dev.rollcall.registry.core;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.rollcall.client.fixture.MainClassesOnly;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.table.EndpointTable;

@AnalyzeClasses(packages = "dev.rollcall.registry.core", importOptions = MainClassesOnly.class)
class RegistryRulesTest {

    @ArchTest
    static final ArchRule ONLY_THE_WIRING_NAMES_THE_TABLE = noClasses()
            .that()
            .resideOutsideOfPackages("dev.rollcall.registry.core", "..core.table")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(EndpointTable.class)
            .because("a class gets the view that it uses");

    @ArchTest
    static final ArchRule ONLY_THE_WIRING_NAMES_THE_LOCAL_SERVICES = noClasses()
            .that()
            .doNotBelongToAnyOf(Registry.class, LocalServices.class)
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(LocalServices.class)
            .because("a class gets the view that it uses");

    /** Each stage of the table knows only the one before it, and none knows the facade that connects them. */
    @ArchTest
    static final ArchRule TABLE_HAS_THREE_STAGES = layeredArchitecture()
            .consideringOnlyDependenciesInLayers()
            .layer("records")
            .definedBy("..core.table.records..")
            .layer("liveness")
            .definedBy("..core.liveness..")
            .layer("ranks")
            .definedBy("..core.table.ranks..")
            .layer("facade")
            .definedBy("..core.table")
            .whereLayer("records")
            .mayNotAccessAnyLayer()
            .whereLayer("liveness")
            .mayOnlyAccessLayers("records")
            .whereLayer("ranks")
            .mayOnlyAccessLayers("liveness");

    @ArchTest
    static final ArchRule RANKS_ARE_PURE = noClasses()
            .that()
            .resideInAPackage("..core.table.ranks..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..", "org.slf4j..", "..core.store..", "..platform.loop..", "..core.checks..");

    /** The one write of a table tells the other tables that an operator has confirmed a loss. */
    @ArchTest
    static final ArchRule CHECKS_AND_TABLES_REGISTER_NOTHING = noClasses()
            .that()
            .resideInAnyPackage("..core.checks..", "..core.table..", "..core.store.mirror..")
            .and()
            .doNotHaveSimpleName("LossConfirmation")
            .should()
            .accessClassesThat()
            .haveNameMatching(".*[.]KeyValue[$](Put|Delete)");
}
