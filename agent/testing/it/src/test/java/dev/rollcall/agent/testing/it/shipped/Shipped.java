package dev.rollcall.agent.testing.it.shipped;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The examples and the manual in the checkout. */
public final class Shipped {
    static final Path ROOT = Path.of("../../..").toAbsolutePath().normalize();

    private Shipped() {}

    static String file(String path) throws IOException {
        return Files.readString(ROOT.resolve(path));
    }

    /** Returns the block of code in a page that begins with this text. */
    public static String snippet(String page, String start) throws IOException {
        Matcher block = Pattern.compile("(?s)```\\w*\n(" + Pattern.quote(start) + ".*?)```")
                .matcher(file(page));
        assertTrue(block.find(), page + " has no block that begins with " + start);
        return block.group(1);
    }
}
