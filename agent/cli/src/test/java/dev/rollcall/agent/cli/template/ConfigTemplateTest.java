package dev.rollcall.agent.cli.template;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.vertx.core.json.JsonArray;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfigTemplateTest {
    private static final String VALUE = "${service(\"web\")[0].zone}";
    private static final String PUNCTUATION = "a b;'\"\\$(x)`y`{}#&|<>*~! é😀";

    @TempDir
    @SuppressWarnings("NullAway.Init")
    Path directory;

    @Test
    void escapesForTheTypeOfTheOutput() throws IOException {
        Map<String, String> expected = Map.of(
                "web.conf", "a%20b%3B%24%22",
                "haproxy.cfg", "a\\x20b\\x3B\\x24\\x22",
                "a.JSON", "a b;$\\u0022",
                "a.yml", "a\\u0020b\\u003B\\u0024\\u0022",
                "a.sh", "a\\ b\\;\\$\\\"",
                "a.xml", "a b;$&quot;");
        for (Map.Entry<String, String> file : expected.entrySet()) {
            assertEquals(file.getValue(), render(VALUE, file.getKey(), "a b;$\""), file.getKey());
        }
        assertEquals("_[env\\x28A\\x29]_", render(VALUE, "haproxy.cfg", "%[env(A)]\n"));
        assertEquals("\\U0001F600\\u003A", render(VALUE, "a.yaml", "😀:"));
        assertEquals("[::1]:80", render(VALUE, "web.conf", "[::1]:80"));
    }

    @Test
    void theTemplateOverridesTheEscaping() throws IOException {
        assertEquals("a\\ b", render("<#ftl output_format=\"shell\">\n" + VALUE, "a.json", "a b"));
        assertEquals("a b", render("<#ftl output_format=\"plainText\">\n" + VALUE, "a.conf", "a b"));
        assertEquals("a b", render(VALUE.replace("}", "?no_esc}"), "a.conf", "a b"));
    }

    @Test
    void jsonAndShellReadTheOriginalValue() throws Exception {
        String value = PUNCTUATION + "\n\0\u2028";
        assertEquals(JsonArray.of(value), new JsonArray(render("[\"" + VALUE + "\"]", "a.json", value)));

        Path script =
                Files.writeString(directory.resolve("a.sh"), render("printf '[%s]' " + VALUE, "a.sh", PUNCTUATION));
        Process shell = new ProcessBuilder("sh", script.toString()).start();
        assertEquals(
                "[" + PUNCTUATION + "]", new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8));
    }

    @Test
    void numbersHaveNoSeparators() throws IOException {
        assertEquals("65535 #{a}", render("${service(\"web\")[0].port} #{a}", "a.conf", ""));
    }

    @Test
    void errorsNameFileAndLine() {
        assertError(":2: ", "\n<#list service(\"web\") as>");
        assertError(
                ":3: The following has evaluated to null or missing: i.adress",
                "<#list service(\"web\") as i>\n\n${i.adress}</#list>");
        assertError(":1: the name of the service is empty", "${service(\"\")?size}");
        assertError(":2: templates are in FreeMarker's language", "a\n{{ range service \"web\" }}{{ end }}");
        assertError(":1: ", "${\"freemarker.template.utility.Execute\"?new()(\"true\")}");
        assertError(":1: ", "<#include \"other\">");
        assertError(": the result is longer than", "<#list 1.. as n>${\"\"?left_pad(100000, \"x\")}</#list>");
        assertError(" is empty", " \n");
    }

    private void assertError(String expected, String template) {
        String message = String.valueOf(assertThrows(IOException.class, () -> render(template, "a.conf", ""))
                .getMessage());
        assertTrue(message.startsWith(directory.resolve("t.ftl") + expected) && !message.contains("\n"), message);
    }

    private String render(String template, String output, String zone) throws IOException {
        return ConfigTemplate.read(Files.writeString(directory.resolve("t.ftl"), template), output)
                .render((service, resolve) -> List.of(Map.of("zone", zone, "port", 65_535)));
    }
}
