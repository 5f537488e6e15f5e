package dev.rollcall.agent.testing.it.shipped;

import static dev.rollcall.agent.testing.it.shipped.InjectionIT.assertContains;
import static dev.rollcall.agent.testing.it.shipped.InjectionIT.yaml;
import static dev.rollcall.agent.testing.it.shipped.PodContainer.at;
import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.storeclient.Program;
import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ControlPlane;
import dev.rollcall.agent.testing.it.JvmOnly;
import dev.rollcall.agent.testing.it.LongTest;
import dev.rollcall.agent.testing.it.TestCluster;
import dev.rollcall.client.fixture.Await;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs the containers of the chart's Job and of its sync, with their certificates, passwords and Roles. */
@LongTest
@JvmOnly("the sync")
class SyncContainerIT {
    private static final String CORE = "/api/v1/namespaces/default/";

    private final List<Integer> ports = TestCluster.ports(3);
    private final String store = "https://127.0.0.1:" + ports.get(0);
    private final Path directory;
    private final Path certs;

    SyncContainerIT(@TempDir Path directory) {
        this.directory = directory;
        this.certs = directory.resolve("certs");
    }

    @Test
    void theSyncRegistersOnlyTheServicesOfItsCurrentValues() throws Exception {
        List.of("helm", "curl").forEach(Program::assume);
        List<String> flags = List.of(
                "--data-dir=" + directory.resolve("voter"),
                "--certs-dir=" + certs,
                "--listen-client-urls=" + store,
                "--initial-cluster=default=https://127.0.0.1:" + ports.get(1));
        try (ControlPlane kubernetes = new ControlPlane(directory);
                AgentProcess voter = new AgentProcess("voter", directory, flags)) {
            createCertificates(kubernetes);
            voter.start();
            Await.until("the voter is ready", () -> voter.log().contains("ready to serve"));
            install(kubernetes, "'*'");
            install(kubernetes, "orders");
            createService(kubernetes, "orders");
            createService(kubernetes, "payments");

            PodContainer sync = container(
                    kubernetes,
                    kubernetes.get("/apis/apps/v1/namespaces/default/deployments/rollcall-sync"),
                    "/containers/0");
            sync.variables.put("KUBECONFIG", "" + kubernetes.kubeconfig(kubernetes.token("default", "rollcall-sync")));
            String listen = "127.0.0.1:" + ports.get(2);
            Program running =
                    Program.start(List.of(sync.replace("0.0.0.0:2381", listen).command()));
            try (running) {
                Await.until(
                        "orders is registered",
                        120,
                        () -> get(store + "/v1/services/orders").contains("10.9.1.2"));
                Await.until(
                        "payments is refused",
                        () -> kubernetes
                                .get(CORE + "events?fieldSelector=involvedObject.name=payments")
                                .encode()
                                .contains("NotRegistered"));
                assertContains("ok", get("http://" + listen + at(sync.spec, "/livenessProbe/httpGet/path")));
            }
        }
    }

    private void createCertificates(ControlPlane kubernetes) throws Exception {
        AgentProcess.Result result = AgentProcess.command(
                AgentProcess.currentJar(), "certs", "init", "--directory=" + certs, "--hosts=127.0.0.1");
        assertEquals(0, result.exitCode(), result.output());
        JsonObject data = new JsonObject();
        for (String file : List.of("ca.crt", "agent.crt", "agent.key")) {
            data.put(file, Base64.getEncoder().encodeToString(Files.readAllBytes(certs.resolve(file))));
        }
        kubernetes.create(CORE + "secrets", yaml("metadata: {name: certs}").put("data", data));
    }

    private void install(ControlPlane kubernetes, String services) throws Exception {
        kubernetes.install("rollcall", yaml("""
                certificates: certs
                auth: { enabled: true }
                sync: { enabled: true, cluster: eu-1, direction: in, namespaces: [default], services: [%s] }
                """.formatted(services)));
        JsonObject job = ChartIT.job(kubernetes, "rollcall");
        for (String pointer : List.of("/initContainers/0", "/containers/0")) {
            Program.run(0, List.of(container(kubernetes, job, pointer).command()));
        }
    }

    static void createService(ControlPlane kubernetes, String name) throws Exception {
        kubernetes.create(CORE + "services", yaml("""
                metadata: { name: %s, annotations: { rollcall.dev/register: "true" } }
                spec: { ports: [{ port: 80 }] }
                """.formatted(name)));
        kubernetes.create("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", yaml("""
                metadata: { generateName: slice-, labels: { kubernetes.io/service-name: %s } }
                addressType: IPv4
                ports: [{ port: 80 }]
                endpoints: [{ addresses: [10.9.1.2] }]
                """.formatted(name)));
    }

    private PodContainer container(ControlPlane kubernetes, JsonObject owner, String pointer) throws Exception {
        return new PodContainer(
                        yaml("metadata: {namespace: default}").put("spec", at(owner, "/spec/template/spec")), pointer)
                .mount(kubernetes, Files.createTempDirectory(directory, "pod"))
                .replace("https://rollcall:2379", store)
                .replace("https://rollcall.default.svc:2379", store);
    }

    private String get(String url) throws Exception {
        return Program.run(
                0,
                List.of(
                        "curl",
                        "-fsS",
                        "--noproxy",
                        "*",
                        "--cacert",
                        certs + "/ca.crt",
                        "--cert",
                        certs + "/agent.crt",
                        "--key",
                        certs + "/agent.key",
                        url));
    }
}
