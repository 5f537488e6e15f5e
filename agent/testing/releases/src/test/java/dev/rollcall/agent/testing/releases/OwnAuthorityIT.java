package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.trust.Lan;
import dev.rollcall.agent.testing.it.trust.LanHost;
import dev.rollcall.agent.testing.it.trust.OnLan;
import dev.rollcall.agent.testing.it.trust.SteadyCalls;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Moves running clusters of the last release to an authority of their own, as {@code docs/operate/secure-cluster.md} says. */
class OwnAuthorityIT extends OnLan {
    /** The port is open, because agents probe an instance whose agent is slow to reconnect. */
    private static final String SERVICE =
            " --data-dir data --listen-metrics-urls http://0.0.0.0:8080 --service web --service-port 8080 --check "
                    + Lan.CHECK;

    private final List<LanHost> voters = new ArrayList<>();
    private final List<LanHost> sidecars = new ArrayList<>();

    @BeforeEach
    void addHosts() throws IOException {
        for (String name : List.of("n1", "n2", "n3", "app1", "app2")) {
            LanHost host = lan.host(name);
            host.setJar(Release.LAST.jar());
            (name.startsWith("n") ? voters : sidecars).add(host);
        }
    }

    @Test
    void movesOpenCluster() throws Exception {
        Function<LanHost, String> open = voter -> voterFlags(voter, "http");
        voters.forEach(voter -> start(voter, open.apply(voter)));
        sidecars.forEach(app -> start(app, "--join " + urls("http") + SERVICE));
        move(voter -> open.apply(voter) + " --insecure", "--join " + urls("http") + SERVICE);
        assertEquals(401, sidecars.get(0).status("https://" + voters.get(0).address() + ":2379/v1/services", "-k"));
        voters.get(0).rollcall("auth", "init");
        assertSecure();
    }

    @Test
    void movesClusterOfCertsInit() throws Exception {
        LanHost n1 = voters.get(0);
        String certificates = n1.home().resolve("certs").toString();
        String passwords = n1.home().resolve("passwords").toString();
        n1.rollcall(
                "certs",
                "init",
                "--directory",
                certificates,
                "--hosts",
                "127.0.0.1," + voters.stream().map(LanHost::address).collect(Collectors.joining(",")));
        Function<LanHost, String> withFiles = voter -> voterFlags(voter, "https") + " --certs-dir " + certificates;
        voters.forEach(voter -> start(voter, withFiles.apply(voter)));
        String asRoot = " --directory " + passwords + " --endpoints https://" + n1.address() + ":2379"
                + " --cacert %1$s/ca.crt --cert %1$s/client-root.crt --key %1$s/client-root.key"
                        .formatted(certificates);
        n1.await(
                "has users",
                () -> !n1.rollcall(("auth init" + asRoot).split(" ")).isEmpty());
        n1.rollcall(("auth grant-service web" + asRoot).split(" "));
        String sidecar = "--join " + urls("https") + " --certs-dir " + certificates
                + " --listen-client-urls http://127.0.0.1:2379 --agent-user web --agent-password-file " + passwords
                + "/web.password" + SERVICE;
        sidecars.forEach(app -> start(app, sidecar));
        move(withFiles, sidecar);
        assertSecure();
    }

    private String voterFlags(LanHost voter, String scheme) {
        return "--name " + voter.name() + " --data-dir data --listen-client-urls " + scheme
                + "://0.0.0.0:2379 --initial-cluster "
                + voters.stream()
                        .map(each -> each.name() + "=" + scheme + "://" + each.address() + ":2380")
                        .collect(Collectors.joining(","));
    }

    private String urls(String scheme) {
        return voters.stream()
                .map(each -> scheme + "://" + each.address() + ":2379")
                .collect(Collectors.joining(","));
    }

    private static LanHost start(LanHost host, String flags) {
        return host.start(flags.split(" "));
    }

    /** Restarts each agent in turn, while the programs on another host look up. */
    private void move(Function<LanHost, String> voterFlags, String sidecarFlags) throws Exception {
        sidecars.forEach(
                app -> app.await("lists both", () -> app.addresses("web").size() == 2));
        Stream.concat(voters.stream(), sidecars.stream()).forEach(host -> host.setJar(AgentProcess.currentJar()));
        restartVoters(voterFlags);
        restartSidecars(app -> sidecarFlags);
        restartVoters(voter -> voterFlags.apply(voter) + " --init");
        LanHost n1 = voters.get(0);
        n1.await("has enrolled all voters", () -> n1.identities().size() == 3);
        String invitation = n1.invite("--services", "web", "--uses", "2");
        restartSidecars(app -> "--join " + invitation + SERVICE);
        restartVoters(voter -> "--init --data-dir data");
    }

    private void restartVoters(Function<LanHost, String> flags) {
        SteadyCalls calls = lookups(sidecars.get(0));
        try (calls) {
            for (LanHost voter : voters) {
                voter.stop();
                int logged = voter.agent().log().length();
                start(voter, flags.apply(voter));
                // Its port may require a certificate.
                voter.await("is ready", () -> voter.agent().log().indexOf("ready to serve", logged) > 0);
                sidecars.forEach(LanHost::awaitReady);
            }
        }
    }

    private void restartSidecars(Function<LanHost, String> flags) {
        for (int i = 0; i < 2; i++) {
            LanHost app = sidecars.get(i);
            SteadyCalls calls = lookups(sidecars.get(1 - i));
            try (calls) {
                start(app, flags.apply(app)).awaitReady();
                app.await("lists both", () -> app.addresses("web").size() == 2);
            }
        }
    }

    private static SteadyCalls lookups(LanHost app) {
        return new SteadyCalls(() -> {
            if (!app.addresses("web").contains(app.address())) {
                throw new IOException(app.name() + " does not list its instance; its log:\n"
                        + app.agent().log());
            }
            return true;
        });
    }

    private void assertSecure() throws Exception {
        LanHost n1 = voters.get(0);
        for (LanHost app : sidecars) {
            app.await("has only its rights", () -> app.register("web") == 200 && app.register("db") == 403);
            assertEquals(401, app.status("https://" + n1.address() + ":2379/v1/services", "-k"));
            assertNotEquals(200, app.status("http://" + n1.address() + ":2379/v1/services"));
        }
        n1.await(
                "has TLS between the members",
                () -> !n1.post("/v3/cluster/member/list", "{}").contains("http://10."));
        assertEquals(5, lan.operator("alice", n1).identities().size());
    }
}
