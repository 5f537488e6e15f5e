package dev.rollcall.agent.testing.it.agreement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.RunningCommand;
import dev.rollcall.client.Endpoint;
import dev.rollcall.client.fixture.Await;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;

/** A service that fails over while it has a local instance. Both sites use the same id. */
record MixedService(Host east, Host west) {
    void check() throws IOException {
        east.command("register", "mixed/a", "--address=127.0.3.1", "--port=80", "--check=none");
        west.command("register", "mixed/a", "--address=127.0.3.2", "--port=80", "--check=none");
        Await.until(
                "west is the standby",
                () -> Reader.objects(east.get("/v1/services/mixed?standby=true").getJsonArray("standby"))
                        .anyMatch(one -> one.getString("address").equals("127.0.3.2")));
        assertFalse(east.get("/v1/services/mixed").containsKey("standby"));
        east.command("failover", "mixed", "--to=west", "--below=2");
        refused(west, "services --site=east", "is unknown");
        AtomicReference<List<String>> sites = new AtomicReference<>();
        east.library.subscribe(
                "mixed", list -> sites.set(list.stream().map(Endpoint::site).toList()));
        Path template = Files.writeString(
                east.directory.resolve("sites.ftl"), "<#list service('mixed') as i>${i.site} </#list>");
        Path output = east.directory.resolve("sites.txt");
        List<String> words = List.of("template", template.toString(), "--to=" + output, east.endpoints());
        east.onClose(new RunningCommand(east.directory, words)::close);
        Await.until("the library has both sites", () -> List.of("east", "west").equals(sites.get()));
        Await.until("the file has both sites", () -> RunningCommand.read(output).equals("east west "));

        west.agent.signal("STOP");
        try {
            checkCommands();
            Await.until("the link is lost", () -> east.send("GET /v1/sites").contains("\"lost\""));
            east.command("drain", "mixed/a");
            Await.until("the library has the drain", () -> List.of("west").equals(sites.get()));
            Await.until(
                    "the file has the drain", () -> RunningCommand.read(output).equals("west "));
        } finally {
            west.agent.signal("CONT");
        }
    }

    private void checkCommands() {
        for (String command : List.of(
                "drain mixed@west",
                "drain mixed@all/a",
                "set mixed?site=west a --weight=1",
                "deregister mixed.service.west",
                "checks mixed@west",
                "checks mixed@all a",
                "history mixed@west",
                "split mixed@all x=1 --force")) {
            refused(east, command, "names a site");
        }
        refused(east, "drain mixed/a-west", "a-west");
        refused(east, "instances mixed --site=north", "is unknown");
        refused(east, "register mixed --address=127.0.3.1 --port=81 --wan-address=h:x", "the WAN address");
        assertEquals("a: no checks", east.command("checks", "mixed"));
        String both = east.command("instances", "mixed");
        assertTrue(both.matches("ID .* SITE\na .* passing .* east\na-west .* west"), both);
        assertFalse(east.command("instances", "mixed", "--site=east").contains("west"));
        assertTrue(east.command("services").matches("(?s).*FAILED OVER TO.*\nmixed +2 +1 [ -]+west.*"));
    }

    private static void refused(Host host, String command, String reason) {
        AgentProcess.Result result = host.callers.run(host.port, (command + " " + host.endpoints()).split(" ", -1));
        assertNotEquals(0, result.exitCode(), command);
        assertTrue(result.output().contains(reason), command + ": " + result.output());
    }
}
