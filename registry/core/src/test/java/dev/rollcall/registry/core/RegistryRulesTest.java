package dev.rollcall.registry;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.Architectures.layeredArchitecture;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.rollcall.registry.fixture.MainClassesOnly;
import dev.rollcall.registry.local.LocalServices;
import dev.rollcall.registry.table.EndpointTable;

@AnalyzeClasses(packages = "dev.rollcall.registry", importOptions = MainClassesOnly.class)
class RegistryRulesTest {

    @ArchTest
    static final ArchRule DEPENDS_ONLY_ON_VERTX = classes()
            .that()
            .resideOutsideOfPackage("..registry.resolver..")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "dev.rollcall.registry..",
                    "dev.rollcall.net..",
                    "dev.rollcall.common..",
                    "io.vertx.core..",
                    "io.netty..",
                    "org.slf4j..",
                    "dev.rollcall.client.balance",
                    "org.jspecify..",
                    "org.pcollections..",
                    "javax.crypto..",
                    "javax.net.ssl",
                    "java..");

    @ArchTest
    static final ArchRule PUBLIC_APIS_ONLY = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..impl..", "io.vertx..internal..", "io.netty..internal..");

    @ArchTest
    static final ArchRule NO_CYCLES =
            slices().matching("dev.rollcall.registry.(*)..").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule ONLY_THE_WIRING_NAMES_THE_TABLE = noClasses()
            .that()
            .resideOutsideOfPackages("dev.rollcall.registry", "..registry.table")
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
            .definedBy("..registry.table.records..")
            .layer("corrections")
            .definedBy("..registry.table.corrections..")
            .layer("ranks")
            .definedBy("..registry.table.ranks..")
            .layer("facade")
            .definedBy("..registry.table")
            .whereLayer("records")
            .mayNotAccessAnyLayer()
            .whereLayer("corrections")
            .mayOnlyAccessLayers("records")
            .whereLayer("ranks")
            .mayOnlyAccessLayers("corrections");

    @ArchTest
    static final ArchRule RANKS_ARE_PURE = noClasses()
            .that()
            .resideInAPackage("..registry.table.ranks..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "io.vertx..", "org.slf4j..", "..registry.port..", "..common.store..", "..registry.check..");

    /** The model must not depend on how instances are stored, displayed or resolved. */
    @ArchTest
    static final ArchRule MODEL_IS_INDEPENDENT = noClasses()
            .that()
            .resideInAPackage("..registry.model..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    "..registry.table..",
                    "..registry.local..",
                    "..registry.check..",
                    "..registry.dns..",
                    "..registry.resolver..",
                    "..registry.port..");

    /** The border of registry/endpoints. Its one write tells the other tables that an operator has confirmed a loss. */
    @ArchTest
    static final ArchRule CHECKS_AND_TABLES_REGISTER_NOTHING = noClasses()
            .that()
            .resideInAnyPackage("..registry.check..", "..registry.table..", "..registry.mirror..")
            .and()
            .doNotHaveSimpleName("LossConfirmation")
            .should()
            .accessClassesThat()
            .haveNameMatching(".*[.]KeyValue[$](Put|Delete)");

    /** DNS shares the rules of {@code balance}. The resolver is for gateways. */
    @ArchTest
    static final ArchRule DOES_NOT_USE_THE_RESOLVER = noClasses()
            .that()
            .resideOutsideOfPackages("..registry.resolver..", "..registry.balance..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage("..registry.resolver..");
}
