package dev.rollcall.agent.adapters.consul.config;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.platform.settings.ConfigException;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class HclFileTest {
    private static final Path FILE = Path.of("a.hcl");

    private static String parse(String text) throws ConfigException {
        return show(HclFile.parse(FILE, text));
    }

    private static String show(List<ConfigField> fields) {
        return fields.stream().map(field -> field.name() + "=" + show(field)).collect(Collectors.joining(" "));
    }

    private static String show(ConfigField field) {
        if (field.value() instanceof ConfigField.Items list) {
            return list.items().stream().map(HclFileTest::show).toList().toString();
        }
        return field.value() instanceof ConfigField.Block block ? "{" + show(block.fields()) + "}" : "" + field.value();
    }

    @Test
    void readsBlocksListsAndLiterals() throws Exception {
        assertEquals("a={b=1 c.d-e=true} a={x y={z={}}} l=[16, 8, -1.5, 1000.0, {k=v}, []]", parse("""
                        # one
                        a = { b = 1, c.d-e = true, } // two
                        a "x y" z { /* three
                        */ }
                        "l" = [0x10, 010, -1.5, 1e3, # four
                          { k = "v" }, [],
                        ]"""));
    }

    @Test
    void keepsInterpolationsAndDecodesEscapes() throws Exception {
        assertEquals("a=\"\\\té\u00e9A$ # ${f(\"\\n\", {})}", parse("""
                a = "\\"\\\\\\t\\xc3\\xa9\\u00e9\\101$ # ${f("\\n", {})}"
                """));
    }

    @Test
    void readsHeredocs() throws Exception {
        assertEquals("a= x EOF \\n\n# y\n b=1", parse("a = <<EOF\n x EOF \\n\n# y\nEOF\nb = 1"));
        assertEquals("a=[x\n y\n, z]", parse("a = [<<-E\n  x\n   y\n  E\n, \"z\"]"));
        assertEquals("a= x\n", parse("a = <<-E\n x\n  E"));
    }

    @Test
    void errorsNameTheLineAndNoValue() {
        for (String text : List.of(
                "a {\n b = \"secret\"\n",
                "a = \"secret\nb = 1",
                "a = secret",
                "a = 'secret'",
                "a: \"secret\"",
                "a = \"C:\\secret\"",
                "a = [\"secret\" \"b\"]",
                "a = <<E\nsecret\n",
                "a = \"${secret\"",
                "a = 089",
                "a = 10s",
                "/* secret",
                "}",
                "a =",
                "a = " + "[".repeat(100_000),
                "a ".repeat(100_000))) {
            String line = assertThrows(ConfigException.class, () -> parse("x = <<E\nE\n" + text))
                    .line();
            assertTrue(line.startsWith("a.hcl: line 3: ") && !line.contains("secret"), line);
        }
    }

    @Test
    void randomTextIsParsedOrRefusedWithItsLine() {
        Random random = new Random(Long.getLong("test.seed", 1));
        String[] parts = "a|=|{|}|[|]|,|\"|\"s\"|\\|\\u|\\U00110000|${|<<E\n|<<-E\n|E|\n| |#|/*|*/|0|9|0x|-|.|e|true|é"
                .split("\\|", -1);
        for (int round = 0; round < 50_000; round++) {
            String text = random.ints(random.nextInt(10), 0, parts.length)
                    .mapToObj(at -> parts[at])
                    .collect(Collectors.joining("", "a=", ""));
            try {
                assertTrue(parse(text).startsWith("a="), text);
            } catch (ConfigException refused) {
                assertTrue(refused.line().startsWith("a.hcl: line "), text);
            }
        }
    }
}
