package dev.rollcall.client.syntax;

import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Makes the text of users safe for logs and terminals. */
public final class PlainText {
    /** Control characters, line separators, marks that change the direction of text, and the byte order mark. */
    private static final Pattern CONTROL =
            Pattern.compile("[\\p{Cc}\\x{61c}\\x{200e}\\x{200f}\\x{2028}-\\x{202e}\\x{2066}-\\x{2069}\\x{feff}]");

    private PlainText() {}

    /**
     * Replaces the characters that control a terminal, end a line or reorder text with their JSON escapes. Backslashes stay as they
     * are, so a line of JSON keeps its meaning.
     */
    public static String escape(String text) {
        return CONTROL.matcher(text).replaceAll(found -> Matcher.quoteReplacement(escape(text.charAt(found.start()))));
    }

    private static String escape(char control) {
        return switch (control) {
            case '\n' -> "\\n";
            case '\r' -> "\\r";
            case '\t' -> "\\t";
            default -> "\\u" + HexFormat.of().toHexDigits(control);
        };
    }
}
