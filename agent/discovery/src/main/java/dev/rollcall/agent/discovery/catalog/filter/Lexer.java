package dev.rollcall.agent.discovery.catalog.filter;

import dev.rollcall.agent.discovery.catalog.filter.Token.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Splits a filter into tokens. */
final class Lexer {
    private static final String QUOTING_HINT =
            "use double quotes for values other than words and numbers, and for keys: meta[\"app-version\"]";

    private static final Pattern WORD = Pattern.compile("[a-zA-Z][\\w/]*");
    private static final Pattern DIGITS = Pattern.compile("\\d+");
    /** Has no leading zero, and ends before a space, a closing parenthesis or the end of the filter. */
    private static final Pattern NUMBER = Pattern.compile("-?((0|[1-9]\\d*)(\\.\\d+)?|\\.\\d+)(?=[ \t\r\n)]|\\z)");

    private final String text;
    private final List<Token> tokens = new ArrayList<>();
    private int at;

    Lexer(String text) {
        this.text = text;
    }

    /** Returns all tokens; the last one is {@link Kind#END}. */
    List<Token> split() {
        while (at < text.length()) {
            char next = text.charAt(at);
            if (" \t\r\n".indexOf(next) >= 0) {
                at++;
            } else if (next == '"' || next == '`') {
                string(next);
            } else if (read(Kind.WORD, WORD)) {
                if (text.startsWith("-", at)) {
                    throw new FilterException(at + 1, "unexpected '-': " + QUOTING_HINT);
                }
            } else if (next == '-' || (next >= '0' && next <= '9')) {
                if (!read(Kind.NUMBER, NUMBER)) {
                    throw new FilterException(at + 1, "invalid number: " + QUOTING_HINT);
                }
            } else {
                symbol(next);
            }
        }
        add(Kind.END, "", at);
        return tokens;
    }

    private void add(Kind kind, String content, int start) {
        tokens.add(new Token(kind, content, start + 1));
    }

    private void symbol(char next) {
        int start = at;
        if (text.startsWith("==", at) || text.startsWith("!=", at)) {
            at += 2;
        } else if (next == '=' || next == '!') {
            throw new FilterException(start + 1, "'" + next + "' is not an operator: use == or !=");
        } else if ("()[].".indexOf(next) >= 0) {
            at++;
        } else {
            String found = Character.toString(text.codePointAt(at));
            throw new FilterException(start + 1, "unexpected '" + found + "': " + QUOTING_HINT);
        }
        add(Kind.SYMBOL, text.substring(start, at), start);
        if (next == '.') {
            // A metadata key that consists of digits, not a number: meta.7
            read(Kind.WORD, DIGITS);
        }
    }

    /** Adds a token if the text continues with this pattern. */
    private boolean read(Kind kind, Pattern pattern) {
        Matcher token = pattern.matcher(text).region(at, text.length());
        boolean found = token.lookingAt();
        if (found) {
            add(kind, token.group(), at);
            at = token.end();
        }
        return found;
    }

    /** Reads a quoted string. Backquotes have no escapes, double quotes do. */
    private void string(char quote) {
        int start = at;
        at++;
        StringBuilder content = new StringBuilder();
        while (at < text.length() && text.charAt(at) != quote) {
            char next = text.charAt(at++);
            content.append(quote == '"' && next == '\\' ? escaped() : next);
        }
        if (at == text.length()) {
            throw new FilterException(start + 1, "this string has no closing " + quote);
        }
        at++;
        add(Kind.STRING, content.toString(), start);
    }

    private char escaped() {
        char name = at < text.length() ? text.charAt(at) : ' ';
        at++;
        return switch (name) {
            case '\\', '"' -> name;
            case 'n' -> '\n';
            case 'r' -> '\r';
            case 't' -> '\t';
            case 'u' -> unicode();
            default ->
                throw new FilterException(
                        at - 1,
                        "'\\" + name + "' is not an escape sequence: use \\\\ for a backslash, or `backquotes`");
        };
    }

    private char unicode() {
        int code = 0;
        for (int i = 0; i < 4; i++) {
            int digit = at < text.length() ? Character.digit(text.charAt(at), 16) : -1;
            if (digit < 0) {
                throw new FilterException(at + 1, "expected 4 hexadecimal digits after \\u");
            }
            code = code * 16 + digit;
            at++;
        }
        return (char) code;
    }
}
