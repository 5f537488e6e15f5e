package dev.rollcall.agent.server;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchRule;
import dev.rollcall.client.fixture.MainClassesOnly;
import dev.rollcall.registry.core.Registry;
import dev.rollcall.registry.core.register.LocalServices;
import dev.rollcall.registry.core.table.AllServices;
import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.TableSnapshot;
import io.vertx.core.Handler;
import io.vertx.core.http.HttpServerResponse;
import io.vertx.ext.web.RoutingContext;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Checks the dependency rules between the packages of the agent process. Those between modules are in their {@code pom.xml}.
 */
@AnalyzeClasses(packages = "dev.rollcall", importOptions = MainClassesOnly.class)
class AgentRulesTest {
    private static final String AGENT = "dev.rollcall.agent.";

    @ArchTest
    static final ArchRule NO_PACKAGE_CYCLES =
            slices().matching("dev.rollcall.(**)").should().beFreeOfCycles();

    @ArchTest
    static void packagesHaveAboutTwentyClassesAtMost(JavaClasses all) {
        Map<String, Long> sizes = all.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
                .filter(type -> type.getSource()
                        .orElseThrow()
                        .getUri()
                        .toString()
                        .matches(".*/agent/(server|store|discovery|adapters/\\w+)/target/.*"))
                .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()));
        assertTrue(sizes.containsKey(AGENT + "server"));
        sizes.forEach((name, size) -> assertTrue(size <= 21, name + " has " + size + " classes: split it"));
    }

    @ArchTest
    static final ArchRule ONLY_PUBLIC_APIS_OF_VERTX_AND_NETTY = noClasses()
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("io.vertx..impl..", "io.vertx..internal..", "io.netty..internal..");

    @ArchTest
    static final ArchRule ONLY_MAIN_CLASSES_USE_THE_ROOT_PACKAGE = noClasses()
            .that()
            .resideInAPackage(AGENT + "server.*..")
            .should()
            .dependOnClassesThat()
            .resideInAPackage(AGENT + "server");

    @ArchTest
    static final ArchRule SQL_STAYS_IN_ONE_PACKAGE = noClasses()
            .that()
            .resideOutsideOfPackage("dev.rollcall.storage.sqlite..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("java.sql..", "javax.sql..", "org.sqlite..");

    @ArchTest
    static final ArchRule MEMBER_DOES_NOT_DEPEND_ON_APIS = noClasses()
            .that()
            .resideInAPackage(AGENT + "store..")
            .and()
            .resideOutsideOfPackage(AGENT + "store.etcd..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(AGENT + "transport.server..", AGENT + "transport.http..", AGENT + "store.etcd..");

    @ArchTest
    static final ArchRule ETCD_SERVICES_USE_THE_INTERFACES_OF_A_MEMBER = noClasses()
            .that()
            .resideInAPackage(AGENT + "store.etcd..")
            .should()
            .dependOnClassesThat(resideInAPackage(AGENT + "store..")
                    .and(not(resideInAPackage(AGENT + "store.port..").or(resideInAPackage(AGENT + "store.etcd..")))));

    @ArchTest
    static final ArchRule SIMULATED_CLASSES_USE_THE_RUNTIME = noClasses()
            .that()
            .haveNameMatching(".*[.]agent[.]store[.](consensus|lease|apply[.]ApplyLoop|etcd[.](?!auth|grpc|json)).*")
            .should()
            .callMethod(System.class, "nanoTime")
            .orShould()
            .accessClassesThat()
            .haveNameMatching(
                    "io[.]vertx[.]core[.](Vertx|Context)|java[.].*[.](Thread|Executors|LockSupport|IdentityHashMap|\\w*Random)")
            .because("a seed of the simulator has to repeat exactly: use MemberRuntime");

    /** The client is below all other modules only so that its syntax and its balancing exist once. */
    @ArchTest
    static final ArchRule ONLY_COMMANDS_ARE_CLIENTS = noClasses()
            .that()
            .resideOutsideOfPackages("dev.rollcall.client..", AGENT + "cli..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("dev.rollcall.client", "dev.rollcall.client.wire..");

    /** The public names of the client are fixed, and one adapter may repeat a name of another for the same role. */
    @ArchTest
    static void aNameMeansOneThing(JavaClasses all) {
        Map<String, List<String>> repeated = all.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
                .filter(type -> !type.getPackageName().matches("dev[.]rollcall[.](client|storage[.]api)"))
                .collect(Collectors.groupingBy(
                        JavaClass::getSimpleName, Collectors.mapping(JavaClass::getPackageName, Collectors.toList())));
        repeated.values()
                .removeIf(packages ->
                        packages.size() == 1 || packages.stream().allMatch(name -> name.contains(".adapters.")));
        assertEquals(Map.of(), repeated);
    }

    @ArchTest
    static final ArchRule DISCOVERY_KNOWS_NO_HTTP_SERVER = noClasses()
            .that()
            .resideInAnyPackage(
                    AGENT + "discovery.access..",
                    AGENT + "discovery.catalog..",
                    AGENT + "discovery.definition..",
                    AGENT + "discovery.keyvalue..",
                    AGENT + "discovery.registration..")
            .should()
            .dependOnClassesThat()
            .haveNameMatching("io[.]vertx[.](ext[.]web[.]|core[.]http[.]HttpServer).*");

    /** There is one of each per response. */
    @ArchTest
    static final ArchRule ONLY_THE_CLIENT_PORT_SETS_END_HANDLERS_OF_RESPONSES = noClasses()
            .that()
            .resideInAPackage(AGENT + ".")
            .and()
            .resideOutsideOfPackage(AGENT + "transport.server..")
            .should()
            .callMethod(RoutingContext.class, "addEndHandler", Handler.class)
            .orShould()
            .callMethod(RoutingContext.class, "addBodyEndHandler", Handler.class)
            .orShould()
            .callMethod(HttpServerResponse.class, "bodyEndHandler", Handler.class)
            .orShould()
            .callMethod(HttpServerResponse.class, "closeHandler", Handler.class)
            .because("they would replace those that count requests: use ClientDisconnect");

    @ArchTest
    static final ArchRule HAZELCAST_STAYS_IN_ONE_PACKAGE = noClasses()
            .that()
            .resideOutsideOfPackage(AGENT + "discovery.catalog.hazelcast..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.hazelcast..", AGENT + "discovery.catalog.hazelcast..")
            .because("only IndexLoader finds Hazelcast in an installation");

    @ArchTest
    static final ArchRule HAZELCAST_INTERNALS_ONLY_DISABLE_ITS_NETWORK = noClasses()
            .that()
            .haveNameNotMatching(".*[.]catalog[.]hazelcast[.](EmbeddedHazelcast|Offline).*")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage("com.hazelcast.instance..", "com.hazelcast.internal..", "com.hazelcast.spi..");

    @ArchTest
    static final ArchRule FILTERS_ARE_PURE = classes()
            .that()
            .resideInAPackage(AGENT + "discovery.catalog.filter..")
            .should()
            .onlyDependOnClassesThat()
            .resideInAnyPackage(
                    AGENT + "discovery.catalog.filter..",
                    "dev.rollcall.registry.model..",
                    "dev.rollcall.client.syntax..",
                    "com.google.re2j..",
                    "java.lang..",
                    "java.util..",
                    "org.jspecify..");

    @ArchTest
    static final ArchRule ONLY_THE_CATALOG_KNOWS_ALL_SERVICES = noClasses()
            .that()
            .resideInAPackage(AGENT + "adapters..")
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(TableSnapshot.class, AllServices.class);

    @ArchTest
    static final ArchRule ONLY_THE_WIRING_NAMES_THE_WHOLE_REGISTRY = noClasses()
            .that()
            .resideInAPackage(AGENT + ".")
            .and()
            .doNotBelongToAnyOf(Discovery.class, RemoteOperations.class)
            .should()
            .dependOnClassesThat()
            .belongToAnyOf(Registry.class, EndpointTable.class, LocalServices.class)
            .because("a class gets the view that it uses");

    @ArchTest
    static final ArchRule KEYS_AND_SESSIONS_KNOW_NO_HTTP = noClasses()
            .that()
            .resideInAnyPackage(AGENT + "adapters.consul", AGENT + "adapters.consul.txn")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(
                    AGENT + "transport.http..",
                    AGENT + "adapters.consul.http..",
                    "io.vertx.core.http..",
                    "io.vertx.ext.web..");

    @ArchTest
    static final ArchRule GRPC_KNOWS_NO_ETCD = noClasses()
            .that()
            .resideInAPackage(AGENT + "transport.server..")
            .should()
            .dependOnClassesThat()
            .resideInAnyPackage(AGENT + "transport.call..");

    /** The client cannot use a class of the agent. */
    @ArchTest
    static final ArchRule ONE_CLASS_REPLACES_FILES = noClasses()
            .that()
            .doNotHaveSimpleName("AtomicFile")
            .and()
            .resideOutsideOfPackage("dev.rollcall.client..")
            .should()
            .accessField(StandardCopyOption.class, "ATOMIC_MOVE");

    /** The exceptions take no share: SQLite's cache is outside the heap, and a command reads etcd's files. */
    @ArchTest
    static final ArchRule ONE_TABLE_DIVIDES_THE_HEAP = noClasses()
            .that()
            .haveNameNotMatching(".*[.](Platform|FreeHeap|SqliteFile|BoltFile)")
            .should()
            .callMethod(Runtime.class, "maxMemory")
            .because("the sum of all shares must fit the heap: add a share to HeapShares");
}
