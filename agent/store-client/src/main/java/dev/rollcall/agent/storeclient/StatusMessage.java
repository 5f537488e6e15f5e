package dev.rollcall.agent.storeclient;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Decodes the {@code grpc-message} header: UTF-8 in which bytes are written as {@code %XX}. Source: gRPC over HTTP/2, "Responses". A
 * percent sign that begins no escape stands for itself, so that the text of any server arrives as it was.
 */
final class StatusMessage {
    private static final Pattern ESCAPE = Pattern.compile("%(\\p{XDigit}{2})");

    private StatusMessage() {}

    static String decode(String value) {
        if (value.indexOf('%') < 0) {
            return value;
        }
        // In ISO 8859-1, each character stands for one byte.
        String escaped = new String(value.getBytes(StandardCharsets.UTF_8), StandardCharsets.ISO_8859_1);
        String bytes = ESCAPE.matcher(escaped)
                .replaceAll(escape ->
                        Matcher.quoteReplacement(Character.toString(HexFormat.fromHexDigits(escape.group(1)))));
        return new String(bytes.getBytes(StandardCharsets.ISO_8859_1), StandardCharsets.UTF_8);
    }
}
