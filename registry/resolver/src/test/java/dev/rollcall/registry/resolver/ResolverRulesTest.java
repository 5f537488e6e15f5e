package dev.rollcall.registry.resolver;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.rollcall.client.fixture.MainClassesOnly;

@AnalyzeClasses(packages = "dev.rollcall.registry", importOptions = MainClassesOnly.class)
class ResolverRulesTest {
    @ArchTest
    static final ArchRule DEPENDS_ONLY_ON_VERTX = classes()
            .that()
            .doNotBelongToAnyOf(RollcallMetrics.class)
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    "dev.rollcall.registry..",
                    "dev.rollcall.client..",
                    "io.vertx.core..",
                    "io.netty..",
                    "org.slf4j..",
                    "org.jspecify..",
                    "java..");

    /** Gateways without Micrometer must be able to load all other classes. */
    @ArchTest
    static final ArchRule MICROMETER_IS_OPTIONAL = noClasses()
            .that()
            .doNotBelongToAnyOf(RollcallMetrics.class)
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(RollcallMetrics.class);
}
