package dev.rollcall.agent.discovery.definition;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.YamlNode;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;

class RequestEntryTest {
    private static ServiceDefinition read(String body) {
        return ServiceConfig.ofRequest(body.getBytes(StandardCharsets.UTF_8), !body.contains("\":"), "Web_App", "w1");
    }

    @Test
    void bodyIsYamlOnlyIfTheRequestSaysSo() {
        byte[] body = "port: 80".getBytes(StandardCharsets.UTF_8);
        String message = assertThrows(
                        InvalidServiceException.class, () -> ServiceConfig.ofRequest(body, false, "a", "b"))
                .toString();
        assertTrue(message.contains("line 1") && message.contains("Content-Type: application/yaml"), message);
    }

    @Test
    void anyJsonMeansTheSameInFileAndRequest() throws ConfigException {
        String raw = new String(new int[] {'a', 0x7f, 0x85, ' ', 0x2028, 0xfffe, 0x1f600}, 0, 7).repeat(2_000);
        String json = "{\t\"name\"\n:\"Web_App\",\"id\":\"w1\",\"zone\":null,\"port\":8.0e1,\"tags\":[\"" + raw
                + "\",\"\\/\\ud83d\\ude00\"]}";

        ServiceDefinition service = read(Character.toString(0xfeff) + json);

        assertEquals(List.of(raw, "/" + Character.toString(0x1f600)), service.tags());
        assertEquals(service, ServiceConfig.ofFile(Objects.requireNonNull(YamlNode.parse(Path.of("a.json"), json))));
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

    @Test
    void keysHaveTwoSpellingsUnlessTheyBelongToTheUser() {
        ServiceDefinition service = read("{port: 80, warmUp: 1m, meta: {warmUp: 1.10, warm-up: no, empty: }}");

        assertEquals(read("{port: 80, warm-up: 60, meta: {warmUp: '1.10', warm-up: 'no', empty: ''}}"), service);
        assertEquals(Map.of("warmUp", "1.10", "warm-up", "no", "empty", ""), service.meta());
        refused("{port: 80, warmUp: 1m, warm-up: 2m}", "column 24: 'warm-up' is given twice");
        refused("{Port: 80}", "unknown key 'Port'");
    }

    @Test
    void valuesOfTheWrongShapeNameTheirPlaceAndNoSecret() {
        refused("{port: 80, tags: a}", "line 1, column 18: tags must be a list");
        refused("{port: 80, tags: [a, ' ']}", "line 1, column 22: a tag needs a value");
        refused("{port: 80, tags: [[a]]}", "line 1, column 19: an item of tags needs a plain value");
        refused("{port: 80, meta: [a]}", "line 1, column 18: meta must be a mapping");
        refused("{port: 80, meta: {a: {b: c}}}", "line 1, column 22: a needs a plain value");
        refused("{port: 80, weight: [1]}", "line 1, column 20: weight needs a value");
        refused("{ports: {a: 0}}", "line 1, column 13: a: '0' is not a whole number");
        refused("{port: 80, checks: {tcp: ':1'}}", "line 1, column 20: checks must be a list");
        refused("{port: 80, checks: [null]}", "line 1, column 21: an item of checks must be a mapping");
        refused("{port: 80, checks: [{tcp: ':1', tag: }]}", "tag needs a value");
        refused("{port: 80, checks: [{command: 'a \"b'}]}", "line 1, column 31: command: a quote is not closed");
        refused("port: 80\nchecks:\n- ttl: 1s\n- ttl: 1s\n  rise: 1", "line 5, column 9: 'rise' does not apply");
        assertEquals(
                "line 1, column 50: headers must be a mapping of keys to values",
                assertThrows(
                                InvalidServiceException.class,
                                () -> read("{port: 80, checks: [{http: 'http://a/', headers: secret}]}"))
                        .getMessage());
    }

    /** Whatever value stands at whatever key, the result is a definition or a message with a place. */
    @Test
    void everyShapeAtEveryKeyIsReadOrRefused() {
        List<String> values = List.of(
                "",
                "null",
                "' '",
                "x",
                "1",
                "[]",
                "{}",
                "[x]",
                "[[x]]",
                "[{}]",
                "[null]",
                "{a: b}",
                "{a: [b]}",
                "{a: [[b]]}",
                "{a: {}}",
                "{a: }");
        Map<Class<?>, List<String>> forms = Map.of(
                ServiceForm.class, List.of("{ports: {a: 1}, %s: %s}", "{port: 1, %s: %s}"),
                CheckForm.class,
                        List.of("{port: 1, checks: [{%s: %s}]}", "{port: 1, checks: [{http: 'https://a/', %s: %s}]}"));
        forms.forEach((type, bodies) -> {
            for (RecordComponent key : type.getRecordComponents()) {
                bodies.forEach(form -> values.forEach(value -> {
                    try {
                        assertEquals(
                                "w1", read(form.formatted(key.getName(), value)).id());
                    } catch (InvalidServiceException refused) {
                        assertTrue(
                                String.valueOf(refused.getMessage()).startsWith("line 1, column "),
                                refused::getMessage);
                    }
                }));
            }
        });
    }
}
