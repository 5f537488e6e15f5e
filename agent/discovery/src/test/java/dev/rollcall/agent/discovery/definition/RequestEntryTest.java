package dev.rollcall.agent.discovery.definition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RequestEntryTest {
    private static ServiceDefinition read(String body) {
        return ServiceConfig.ofRequest(body.getBytes(StandardCharsets.UTF_8), "Web_App", "w1");
    }

    @Test
    void anyJsonMeansTheSameInFileAndRequest() throws ConfigException {
        String raw = new String(new int[] {'a', 0x7f, 0x85, ' ', 0x2028, 0xfffe, 0x1f600}, 0, 7).repeat(2_000);
        String json = "{\t\"name\"\n:\"Web_App\",\"id\":\"w1\",\"zone\":null,\"port\":8.0e1,\"tags\":[\"" + raw
                + "\",\"\\/\\ud83d\\ude00\"]}";

        ServiceDefinition service = read(Character.toString(0xfeff) + json);

        assertEquals(List.of(raw, "/" + Character.toString(0x1f600)), service.tags());
        assertEquals(service, ServiceConfig.ofFile(Objects.requireNonNull(YamlNode.parse(json))));
    }

    @Test
    void bodyMayBeYaml() {
        assertEquals(read("{\"port\":80,\"tags\":[\"a\"]}"), read("port: 80\ntags: [a]"));
    }

    @Test
    void invalidBodiesNameTheirFault() {
        refused("", "is empty");
        refused("[]", "must be a mapping");
        refused("{}", "no 'port'");
        refused("{\"port\":80,\"tags\":[", "line 1");
        refused("{\"port\":80} {}", "line 1");
        refused("{\"port\":80,\n\"prot\":1}", "line 2, column 1: unknown key 'prot'");
        refused("{\"port\":80,\"port\":81}", "given twice");
        refused("{\"port\":80,\"zone\":\"\\ud83d\"}", "surrogate");
        refused("{port: 80, name: other}", "the path has 'Web_App'");
        refused("{port: 80, id: other}", "the path has 'w1'");
        refused("{port: 80, checks: [{tcp: ':1', heartbeat: true}]}", "does not apply");
        refused("{port: 80, checks: [{tcp: ':1', ca-file: missing.pem}]}", "cannot name a 'ca-file'");
    }

    @Test
    void bodiesAreLimited() {
        refused("{port: 80, tags: [&a x, *a]}", "aliases");
        refused("{\"tags\":" + "[".repeat(100_000), "too deeply");
        refused("[".repeat(8_000), "not YAML");
        refused("{\"tags\":[" + "1,".repeat(8_000) + "1]}", "too many values");
        refused("zone: " + "x".repeat(8_192), "8 KiB");
    }

    private static void refused(String body, String text) {
        String message = String.valueOf(
                assertThrows(InvalidServiceException.class, () -> read(body)).getMessage());
        assertTrue(message.contains(text), message);
    }
}
