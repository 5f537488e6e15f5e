package dev.rollcall.agent.store.etcd.json;

import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import java.util.BitSet;
import org.jspecify.annotations.Nullable;

/**
 * Finds the JSON values in a request body. Syntax errors have the texts of Go's {@code encoding/json}, which etcd returns.
 */
final class JsonSyntax {
    private static final int MAX_DEPTH = 10_000;
    private static final String SPACE = " \t\r\n";
    private static final String DIGITS = "0123456789";

    private final byte[] text;
    private int position;

    /**
     * Position of a value in the text.
     *
     * @param start of its first byte
     * @param end after its last byte
     */
    record Value(int start, int end) {}

    JsonSyntax(byte[] text) {
        this.text = text;
    }

    /**
     * Returns the next value, or null at the end of the text. What follows the value is not checked yet.
     *
     * @throws EtcdException with the first syntax error
     */
    @Nullable
    Value next() {
        if (!hasNext()) {
            return null;
        }
        int start = position;
        readValue();
        return new Value(start, position);
    }

    /** Whether anything follows, valid or not. */
    boolean hasNext() {
        skipAll(SPACE);
        return position < text.length;
    }

    /** Without recursion, because clients determine the depth. */
    private void readValue() {
        BitSet objects = new BitSet();
        int depth = 0;
        while (true) {
            skipAll(SPACE);
            boolean object = peek() == '{';
            if (object || peek() == '[') {
                if (++depth > MAX_DEPTH) {
                    throw invalid("exceeded max depth");
                }
                objects.set(depth, object);
                position++;
                skipAll(SPACE);
                if (peek() != (object ? '}' : ']')) {
                    if (object) {
                        readKey();
                    }
                    continue;
                }
                position++;
                depth--;
            } else {
                readScalar();
            }
            while (depth > 0 && closes(objects.get(depth))) {
                depth--;
            }
            if (depth == 0) {
                return;
            }
        }
    }

    /** Reads what follows a value in an object or array. Returns whether it is the end; otherwise another value follows. */
    private boolean closes(boolean object) {
        skipAll(SPACE);
        int next = peek();
        String place = object ? "after object key:value pair" : "after array element";
        require(next == ',' || next == (object ? '}' : ']'), place);
        if (next == ',' && object) {
            skipAll(SPACE);
            readKey();
        }
        return next != ',';
    }

    private void readKey() {
        if (peek() != '"') {
            throw invalid("looking for beginning of object key string");
        }
        readString();
        skipAll(SPACE);
        require(peek() == ':', "after object key");
    }

    private void readScalar() {
        switch (peek()) {
            case '"' -> readString();
            case 't' -> readLiteral("true");
            case 'f' -> readLiteral("false");
            case 'n' -> readLiteral("null");
            case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9' -> readNumber();
            default -> throw invalid("looking for beginning of value");
        }
    }

    private void readLiteral(String literal) {
        for (int i = 0; i < literal.length(); i++) {
            char expected = literal.charAt(i);
            require(peek() == expected, "in literal " + literal + " (expecting '" + expected + "')");
        }
    }

    private void readString() {
        position++;
        while (peek() != '"') {
            if (peek() != '\\') {
                require(peek() >= ' ', "in string literal");
                continue;
            }
            position++;
            boolean unicode = peek() == 'u';
            require("bfnrt\\/\"u".indexOf(peek()) >= 0, "in string escape code");
            for (int i = 0; unicode && i < 4; i++) {
                require(Character.digit(peek(), 16) >= 0, "in \\u hexadecimal character escape");
            }
        }
        position++;
    }

    private void readNumber() {
        skipOneOf("-");
        boolean zero = peek() == '0';
        require(isDigit(), "in numeric literal");
        if (!zero) {
            skipAll(DIGITS);
        }
        if (skipOneOf(".")) {
            require(isDigit(), "after decimal point in numeric literal");
            skipAll(DIGITS);
        }
        if (skipOneOf("eE")) {
            skipOneOf("+-");
            require(isDigit(), "in exponent of numeric literal");
            skipAll(DIGITS);
        }
    }

    private boolean skipOneOf(String characters) {
        boolean found = position < text.length && characters.indexOf(text[position]) >= 0;
        position += found ? 1 : 0;
        return found;
    }

    private boolean isDigit() {
        return peek() >= '0' && peek() <= '9';
    }

    private void skipAll(String characters) {
        while (position < text.length && characters.indexOf(text[position]) >= 0) {
            position++;
        }
    }

    private int peek() {
        if (position == text.length) {
            throw new EtcdException(GrpcStatus.INVALID_ARGUMENT, "unexpected EOF");
        }
        return text[position] & 0xff;
    }

    /** Consumes a character that the caller has checked. */
    private void require(boolean valid, String context) {
        if (!valid) {
            throw invalid(context);
        }
        position++;
    }

    private EtcdException invalid(String context) {
        return new EtcdException(
                GrpcStatus.INVALID_ARGUMENT, "invalid character " + quote((char) peek()) + " " + context);
    }

    /** Returns a byte as Go prints it: as the character with this number. */
    private static String quote(char c) {
        int control = "\u0007\b\f\n\r\t\u000b".indexOf(c);
        String shown;
        if (control >= 0) {
            shown = "\\" + "abfnrtv".charAt(control);
        } else if (c == '\'' || c == '\\') {
            shown = "\\" + c;
        } else if (c < ' ' || c == 0x7f) {
            shown = String.format("\\x%02x", (int) c);
        } else if ((c > 0x7f && c <= 0xa0) || c == 0xad) {
            shown = String.format("\\u%04x", (int) c);
        } else {
            shown = String.valueOf(c);
        }
        return "'" + shown + "'";
    }
}
