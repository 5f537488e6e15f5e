package dev.rollcall.agent.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Compares a page of the reference with what the code says. With {@code -Dtest.jvmArgs=-Ddocs.write=true}, it writes the page. */
public final class GeneratedPage {
    public static final Path ROOT = Path.of("..", "..");

    private GeneratedPage() {}

    /** The generated part stands between the comments {@code generated: NAME} and {@code end}. */
    public static void check(String page, String name, String generated) throws IOException {
        Path file = ROOT.resolve("docs/reference").resolve(page);
        String text = Files.readString(file);
        String begin = "<!-- generated: " + name + " -->\n";
        assertTrue(text.contains(begin), begin);
        int start = text.indexOf(begin) + begin.length();
        check(
                file,
                text.substring(0, start) + "\n" + generated + "\n"
                        + text.substring(text.indexOf("<!-- end -->", start)));
    }

    public static void check(Path file, String expected) throws IOException {
        if (Boolean.getBoolean("docs.write")) {
            Files.writeString(file, expected);
        }
        assertEquals(expected, Files.readString(file), "write the page with -Dtest.jvmArgs=-Ddocs.write=true");
    }

    /** Escapes plain text for a cell of a table. */
    public static String cell(String text) {
        return text.replace("|", "\\|").replace("<", "&lt;").replace("*", "\\*");
    }

    public static String code(String text) {
        return text.isEmpty() ? "" : "`" + text.replace("|", "\\|") + "`";
    }
}
