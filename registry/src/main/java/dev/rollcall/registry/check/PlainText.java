package dev.rollcall.registry.check;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apiguardian.api.API;

/** Keeps the texts of users and services from controlling a terminal, starting a log line or reversing their display. */
@API(status = API.Status.INTERNAL)
public final class PlainText {
    /** Control characters, line separators, bidirectional overrides, and halves of surrogate pairs. */
    private static final String UNSAFE = "\\p{Cc}\\p{Zl}\\p{Zp}\\p{Cs}\\u202a-\\u202e\\u2066-\\u2069";

    private static final Pattern IN_LINE = Pattern.compile("[" + UNSAFE + "]");
    private static final Pattern IN_LINES = Pattern.compile("[" + UNSAFE + "&&[^\\n\\t]]");
    private static final Pattern IN_OUTPUT = Pattern.compile("[" + UNSAFE + "&&[^\\n]]+");

    private PlainText() {}

    /** Returns one line, with each unsafe character written as in JSON. */
    public static String line(String text) {
        return escape(IN_LINE, text);
    }

    /** Like {@link #line}, but keeps line feeds and tabs. */
    static String lines(String text) {
        return escape(IN_LINES, text);
    }

    /** Returns the output of a program with spaces for unsafe characters. Keeps line feeds. */
    static String output(String text) {
        return IN_OUTPUT.matcher(text).replaceAll(" ").strip();
    }

    private static String escape(Pattern unsafe, String text) {
        return unsafe.matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(String.format(
                        Locale.ROOT, "\\u%04x", (int) found.group().charAt(0))));
    }
}
