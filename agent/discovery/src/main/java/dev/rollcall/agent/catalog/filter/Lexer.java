package dev.rollcall.agent.catalog.filter;

import dev.rollcall.agent.catalog.filter.Token.Kind;
import java.util.ArrayList;
import java.util.List;

/** Splits a filter into tokens. */
final class Lexer {
    private static final String QUOTING_HINT =
            "use double quotes for values other than words and numbers, and for keys: meta[\"app-version\"]";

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
            if (isSpace(next)) {
                at++;
            } else if (next == '"' || next == '`') {
                string(next);
            } else if (isLetter(next)) {
                word();
            } else if (isDigit(next) || next == '-') {
                number();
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
            throw new FilterException(
                    start + 1,
                    "unexpected '" + text.substring(at, text.offsetByCodePoints(at, 1)) + "': " + QUOTING_HINT);
        }
        add(Kind.SYMBOL, text.substring(start, at), start);
        if (next == '.' && at < text.length() && isDigit(text.charAt(at))) {
            // A metadata key that consists of digits, not a number: meta.7
            int key = at;
            skipDigits();
            add(Kind.WORD, text.substring(key, at), key);
        }
    }

    private void word() {
        int start = at;
        while (at < text.length() && isWordPart(text.charAt(at))) {
            at++;
        }
        if (text.startsWith("-", at)) {
            throw new FilterException(at + 1, "unexpected '-': " + QUOTING_HINT);
        }
        add(Kind.WORD, text.substring(start, at), start);
    }

    private void number() {
        int start = at;
        if (text.charAt(at) == '-') {
            at++;
        }
        int digits = at;
        skipDigits();
        boolean leadingZero = at - digits > 1 && text.charAt(digits) == '0';
        if (at + 1 < text.length() && text.charAt(at) == '.' && isDigit(text.charAt(at + 1))) {
            at++;
            skipDigits();
        }
        boolean ends = at == text.length() || isSpace(text.charAt(at)) || text.charAt(at) == ')';
        if (at == digits || leadingZero || !ends) {
            throw new FilterException(start + 1, "invalid number: " + QUOTING_HINT);
        }
        add(Kind.NUMBER, text.substring(start, at), start);
    }

    private void skipDigits() {
        while (at < text.length() && isDigit(text.charAt(at))) {
            at++;
        }
    }

    /** Reads a quoted string. Backquotes have no escapes, double quotes do. */
    private void string(char quote) {
        int start = at;
        at++;
        StringBuilder content = new StringBuilder();
        while (at < text.length() && text.charAt(at) != quote) {
            if (quote == '"' && text.charAt(at) == '\\') {
                at++;
                content.append(escaped());
            } else {
                content.append(text.charAt(at));
                at++;
            }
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

    private static boolean isSpace(char c) {
        return c == ' ' || c == '\t' || c == '\r' || c == '\n';
    }

    private static boolean isLetter(char c) {
        return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    }

    private static boolean isDigit(char c) {
        return c >= '0' && c <= '9';
    }

    private static boolean isWordPart(char c) {
        return isLetter(c) || isDigit(c) || c == '_' || c == '/';
    }
}
