package dev.rollcall.agent.adapters.consul.config;

import dev.rollcall.registry.platform.settings.ConfigException;
import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Parses version 1 of HCL, which Consul reads: attributes, blocks, lists and literals, without expressions. */
final class HclFile {
    private static final Pattern NAME = Pattern.compile("[\\p{L}_][\\p{L}\\p{Nd}_.-]*");
    private static final Pattern LITERAL = Pattern.compile(
            "(?:(true|false)|(-?0[xX]\\p{XDigit}{1,15}|-?\\d{1,18})|-?\\d{0,99}\\.?\\d{1,99}(?:[eE][-+]?\\d{1,3})?)(?![\\w.-])");
    private static final Pattern HEREDOC = Pattern.compile("<<(-?)([\\p{L}\\p{Nd}_]+)[ \t]*\n");
    private static final Pattern ESCAPE = Pattern.compile(
            "\\\\(?:([abfnrtv\\\\\"])|([0-3][0-7]{2})|x(\\p{XDigit}{2})|u(\\p{XDigit}{4})|U00(10\\p{XDigit}{4}|0\\p{XDigit}{5}))");
    /** Characters that need no attention in a string. */
    private static final Pattern PLAIN = Pattern.compile("[^\"\\\\$\n]+|\\$(?!\\{)");

    private final Path file;
    private final String text;
    private int at;
    private int line = 1;

    private HclFile(Path file, String text) {
        this.file = file;
        this.text = text;
    }

    /** @param text has line feeds as its line ends */
    static List<ConfigField> parse(Path file, String text) throws ConfigException {
        HclFile parser = new HclFile(file, text);
        List<ConfigField> fields = parser.fields(0);
        if (parser.hasMore()) {
            throw parser.wrong("this brace closes nothing");
        }
        return fields;
    }

    private List<ConfigField> fields(int depth) throws ConfigException {
        List<ConfigField> fields = new ArrayList<>();
        while (hasMore() && !text.startsWith("}", at)) {
            fields.add(field(depth, true));
            accept(",");
        }
        return fields;
    }

    /** The labels of a block are nested blocks: {@code a "b" { }} is {@code a { b { } }}. */
    private ConfigField field(int depth, boolean mayAssign) throws ConfigException {
        int start = line;
        MatchResult word = match(NAME);
        if (word == null && !text.startsWith("\"", at)) {
            throw wrong("expected a name, as in name = \"value\" or name { .. }");
        }
        String name = word == null ? string() : word.group();
        boolean assigned = mayAssign && accept("=");
        if (assigned || (hasMore() && text.startsWith("{", at))) {
            return new ConfigField(name, value(name, depth), file, start);
        }
        boolean label = hasMore() && (text.startsWith("\"", at) || matcher(NAME).lookingAt());
        if (!label) {
            line = start;
            throw wrong("expected name = \"value\" or name { .. }");
        }
        requireDepth(depth);
        return new ConfigField(name, new ConfigField.Block(List.of(field(depth + 1, false))), file, start);
    }

    private Object value(String name, int depth) throws ConfigException {
        requireDepth(depth);
        if (!hasMore()) {
            throw wrong("the file ends too early: a value is missing");
        }
        int start = line;
        if (accept("{")) {
            List<ConfigField> fields = fields(depth + 1);
            if (!accept("}")) {
                line = start;
                throw wrong("this brace is not closed");
            }
            return new ConfigField.Block(fields);
        }
        if (accept("[")) {
            return items(name, depth + 1);
        }
        if (text.startsWith("\"", at)) {
            return string();
        }
        MatchResult heredoc = match(HEREDOC);
        return heredoc == null ? literal() : heredoc(heredoc.group(2), "-".equals(heredoc.group(1)));
    }

    private ConfigField.Items items(String name, int depth) throws ConfigException {
        List<ConfigField> items = new ArrayList<>();
        boolean separated = true;
        while (!accept("]")) {
            if (accept(",")) {
                separated = true;
            } else if (separated) {
                int start = line;
                items.add(new ConfigField(name, value(name, depth), file, start));
                separated = false;
            } else {
                throw wrong("expected a comma, or the bracket that ends the list");
            }
        }
        return new ConfigField.Items(items);
    }

    private Object literal() throws ConfigException {
        MatchResult literal = match(LITERAL);
        if (literal == null) {
            throw wrong("expected a value: a string in double quotes, a number, true, false, a list or an object");
        }
        if (literal.group(1) != null) {
            return Boolean.valueOf(literal.group());
        }
        if (literal.group(2) == null) {
            return Double.valueOf(literal.group());
        }
        try {
            return Long.decode(literal.group());
        } catch (NumberFormatException notOctal) {
            throw wrong("a number that begins with 0 is octal: remove the 0");
        }
    }

    /** As in Go, escapes can stand for single bytes. */
    private String string() throws ConfigException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        at++;
        while (!text.startsWith("\"", at)) {
            MatchResult plain = match(PLAIN);
            if (plain != null) {
                bytes.writeBytes(plain.group().getBytes(StandardCharsets.UTF_8));
            } else if (text.startsWith("\\", at)) {
                bytes.writeBytes(escape());
            } else if (text.startsWith("${", at)) {
                bytes.writeBytes(interpolation().getBytes(StandardCharsets.UTF_8));
            } else {
                throw wrong("this string has no closing quote");
            }
        }
        at++;
        return bytes.toString(StandardCharsets.UTF_8);
    }

    private byte[] escape() throws ConfigException {
        MatchResult escape = match(ESCAPE);
        if (escape == null) {
            throw wrong("invalid escape in a string: write \\\\ for a backslash");
        }
        if (escape.group(1) != null) {
            return new byte[] {(byte) "\007\b\f\n\r\t\013\\\"".charAt("abfnrtv\\\"".indexOf(escape.group(1)))};
        }
        if (escape.group(2) != null) {
            return new byte[] {(byte) Integer.parseInt(escape.group(2), 8)};
        }
        if (escape.group(3) != null) {
            return new byte[] {(byte) Integer.parseInt(escape.group(3), 16)};
        }
        int codePoint = Integer.parseInt(escape.group(4) != null ? escape.group(4) : escape.group(5), 16);
        return Character.toString(codePoint).getBytes(StandardCharsets.UTF_8);
    }

    /** Consul keeps the text of an interpolation, in which quotes and backslashes have no meaning. */
    private String interpolation() throws ConfigException {
        int braces = 0;
        for (int end = at + 1; end < text.length(); end++) {
            braces += text.charAt(end) == '{' ? 1 : text.charAt(end) == '}' ? -1 : 0;
            if (braces == 0) {
                return advance(end + 1);
            }
        }
        throw wrong("'${' in this string has no closing brace");
    }

    /** @param unindent whether to remove the indentation of the end marker, if all lines have it */
    private String heredoc(String marker, boolean unindent) throws ConfigException {
        int start = line - 1;
        List<String> lines = new ArrayList<>();
        while (at < text.length()) {
            int end = text.indexOf('\n', at);
            String next = advance(end < 0 ? text.length() : end + 1);
            if (next.strip().equals(marker)) {
                String indent = next.substring(0, next.indexOf(marker));
                if (!unindent) {
                    return String.join("", lines) + indent;
                }
                int removed = lines.stream().allMatch(each -> each.startsWith(indent)) ? indent.length() : 0;
                return lines.stream().map(each -> each.substring(removed)).collect(Collectors.joining());
            }
            lines.add(next);
        }
        line = start;
        throw wrong("this heredoc has no line with its end marker");
    }

    /** Skips white space and comments, and returns whether anything follows. */
    private boolean hasMore() throws ConfigException {
        while (at < text.length()) {
            if (Character.isWhitespace(text.charAt(at)) || Character.isSpaceChar(text.charAt(at))) {
                advance(at + 1);
            } else if (text.startsWith("#", at) || text.startsWith("//", at)) {
                int end = text.indexOf('\n', at);
                at = end < 0 ? text.length() : end;
            } else if (text.startsWith("/*", at)) {
                int end = text.indexOf("*/", at + 2);
                if (end < 0) {
                    throw wrong("this comment is not closed");
                }
                advance(end + 2);
            } else {
                return true;
            }
        }
        return false;
    }

    private boolean accept(String symbol) throws ConfigException {
        boolean found = hasMore() && text.startsWith(symbol, at);
        at += found ? symbol.length() : 0;
        return found;
    }

    private Matcher matcher(Pattern pattern) {
        return pattern.matcher(text).region(at, text.length());
    }

    private @Nullable MatchResult match(Pattern pattern) {
        Matcher matcher = matcher(pattern);
        if (!matcher.lookingAt()) {
            return null;
        }
        advance(matcher.end());
        return matcher;
    }

    /** Moves to a later position, and returns the text before it. */
    private String advance(int end) {
        String passed = text.substring(at, end);
        line += (int) passed.chars().filter(c -> c == '\n').count();
        at = end;
        return passed;
    }

    private void requireDepth(int depth) throws ConfigException {
        if (depth > ConfigField.MAX_DEPTH) {
            throw wrong("more than " + ConfigField.MAX_DEPTH + " nested blocks and lists");
        }
    }

    private ConfigException wrong(String what) {
        return new ConfigException(ConfigField.place(file, line) + ": " + what);
    }
}
