package dev.rollcall.client.syntax;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.regex.Pattern;

/**
 * Passes the text of a target to an agent: {@code primary.db}, {@code web:grpc}, {@code db?zone=a}. Only the agent can tell it
 * from a registered name.
 */
public final class TargetText {
    /** Dots alone do not match, because they would change the path of a request. */
    private static final Pattern SEPARATOR = Pattern.compile("[^.][.:?@]");

    private static final Pattern PARAMETERS = Pattern.compile("\\?\\w+=\\P{Cc}*");

    private TargetText() {}

    /** Whether a text can mean a subset, a port or a site. */
    public static boolean maySelect(String text) {
        return SEPARATOR.matcher(text).find();
    }

    /** Returns the path for a lookup or an event stream. */
    public static String path(String text) {
        String segment = maySelect(text) ? text : Labels.of(text);
        return "/v1/services/"
                + URLEncoder.encode(segment, StandardCharsets.UTF_8).replace("+", "%20");
    }

    /** Returns the text in front of the parameters; all of it if they are malformed or too long. */
    public static String withoutParameters(String text) {
        int start = text.length() > Labels.MAX_NAME_LENGTH ? -1 : text.indexOf('?');
        return start > 0 && PARAMETERS.matcher(text.substring(start)).matches() ? text.substring(0, start) : text;
    }

    /** Returns one text for all cases of a name, without the cost of a hash. Parameters keep their case. */
    public static String key(String text) {
        int start = text.indexOf('?');
        return start < 0 ? text.toLowerCase(Locale.ROOT) : key(text.substring(0, start)) + text.substring(start);
    }
}
