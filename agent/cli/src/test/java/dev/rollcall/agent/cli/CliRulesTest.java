package dev.rollcall.agent.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.rollcall.agent.cli.http.HttpCall;

/** Checks the dependency rules of the commands. */
@AnalyzeClasses(packages = "dev.rollcall.agent.cli", importOptions = ImportOption.DoNotIncludeTests.class)
class CliRulesTest {
    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            slices().matching("dev.rollcall.agent.(**)").should().beFreeOfCycles();

    @ArchTest
    static final ArchRule PUBLIC_APIS_ONLY = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..impl..", "io.vertx..internal..", "io.netty..internal..");

    @ArchTest
    static final ArchRule ONE_HTTP_CLIENT = noClasses()
            .that()
            .doNotBelongToAnyOf(HttpCall.class)
            .should()
            .dependOnClassesThat()
            .haveNameMatching(
                    ".*URLConnection|java\\.net\\.(URL|http\\..*)|.*\\.SocketChannel|io\\.vertx\\..*\\.(Http|Web)Client.*");
}
