package dev.rollcall.agent.store.etcd.json;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.core.io.JsonStringEncoder;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import dev.rollcall.registry.platform.settings.Spelling;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Translates proto3 JSON into an encoded protobuf message, without the objects of the message. Accepts what etcd accepts:
 * field names as in the proto file or in camel case, numbers as text, names or numbers of enum values, and unknown fields.
 * Unlike etcd, it refuses an unknown name that is misspelt or states a condition, because the request would do something else.
 * Errors in fields have the texts of Go's {@code protojson}, which etcd returns.
 */
final class JsonDecoder {
    /** The depth is that of etcd. The size of the text limits the rest. */
    private static final StreamReadConstraints LIMITS = StreamReadConstraints.builder()
            .maxNestingDepth(10_000)
            .maxNumberLength(Integer.MAX_VALUE)
            .maxNameLength(Integer.MAX_VALUE)
            .maxStringLength(Integer.MAX_VALUE)
            .build();

    private static final JsonFactory FACTORY = JsonFactory.builder()
            .disable(JsonFactory.Feature.INTERN_FIELD_NAMES)
            .streamReadConstraints(LIMITS)
            .build();
    /** Limit of protobuf's parser, which reads the message next. */
    private static final int MAX_DEPTH = 100;

    private static final Pattern NUMBER = Pattern.compile("-?(0|[1-9][0-9]*)(\\.[0-9]+)?([eE][+-]?[0-9]+)?");
    /** No valid number is longer, and long ones are slow to convert. */
    private static final int MAX_NUMBER_CHARACTERS = 100;

    private static final List<String> DRY_RUN = List.of("dry_run");
    private static final List<String> KEY_CHANGES = List.of("PutRequest", "DeleteRangeRequest");

    /** What limits the change of a key in a transaction, in etcdctl or in etcd's v2 API. */
    private static final List<String> KEY_CONDITIONS =
            List.of("dry_run", "compare", "prefix", "recursive", "ttl", "prev_exist", "prev_value", "prev_index");

    private static final int MAX_DIGITS = 20;
    private static final BigInteger MAX_UINT64 = BigInteger.ONE.shiftLeft(64).subtract(BigInteger.ONE);
    private static final BigInteger MIN_INT64 = BigInteger.valueOf(Long.MIN_VALUE);
    private static final BigInteger MAX_INT64 = BigInteger.valueOf(Long.MAX_VALUE);

    private final JsonParser parser;

    /** @param text JSON values, one after the other */
    JsonDecoder(byte[] text) {
        try {
            // A shared factory would keep the field names, also unknown ones of any length.
            this.parser = FACTORY.copy().createParser(text);
        } catch (IOException e) {
            throw invalid("invalid character: the body is not UTF-8");
        }
    }

    /**
     * Returns the next value as an encoded message; null at the end of the text.
     *
     * @throws EtcdException if the value is not JSON, or does not fit to the message
     */
    byte @Nullable [] next(Descriptor type) {
        try {
            if (parser.nextToken() == null) {
                return null;
            }
            ByteArrayOutputStream message = new ByteArrayOutputStream();
            readMessage(type, message, 1);
            return message.toByteArray();
        } catch (StreamConstraintsException refused) {
            throw invalid("proto: the JSON is nested too deeply, or too many of its names have the same hash");
        } catch (JsonEOFException cut) {
            throw invalid("unexpected EOF");
        } catch (IOException malformed) {
            // The message of the parser would quote the text, which can have a password.
            throw invalid("invalid character " + place(parser.currentLocation()) + ": the body is not JSON in UTF-8");
        }
    }

    /** Returns how much of the text has been read. */
    long position() {
        JsonLocation at = parser.currentLocation();
        return Math.max(at.getByteOffset(), at.getCharOffset());
    }

    private void readMessage(Descriptor type, ByteArrayOutputStream out, int depth) throws IOException {
        expect(JsonToken.START_OBJECT);
        if (depth > MAX_DEPTH) {
            throw invalid("proto: exceeded max recursion depth");
        }
        long seenFields = 0;
        long seenOneofs = 0;
        while (parser.nextToken() != JsonToken.END_OBJECT) {
            FieldDescriptor field = find(type, parser.currentName());
            JsonLocation name = parser.currentTokenLocation();
            parser.nextToken();
            if (field == null) {
                requireHarmless(type, name);
                parser.skipChildren();
                continue;
            }
            long bit = 1L << field.getIndex();
            if ((seenFields & bit) != 0) {
                throw error("", name, "duplicate field " + quoted(parser.currentName()));
            }
            seenFields |= bit;
            if (parser.currentToken() == JsonToken.VALUE_NULL) {
                continue;
            }
            if (field.isRepeated()) {
                readList(field, out, depth);
                continue;
            }
            if (field.getContainingOneof() != null) {
                long oneof = 1L << field.getContainingOneof().getIndex();
                if ((seenOneofs & oneof) != 0) {
                    String group = field.getContainingOneof().getFullName();
                    throw error(
                            "",
                            name,
                            "error parsing " + quoted(parser.currentName()) + ", oneof " + group + " is already set");
                }
                seenOneofs |= oneof;
            }
            readValue(field, out, depth);
        }
    }

    /** @param position of the name of the current field, which the message does not have */
    private void requireHarmless(Descriptor type, JsonLocation position) throws IOException {
        if (parser.currentToken() == JsonToken.VALUE_NULL) {
            return;
        }
        String name = parser.currentName();
        String meant = Spelling.variantOf(
                name, type.getFields().stream().map(FieldDescriptor::getName).toList());
        List<String> conditions = KEY_CHANGES.contains(type.getName()) ? KEY_CONDITIONS : DRY_RUN;
        if (meant != null || Spelling.variantOf(name, conditions) != null) {
            String step = meant == null ? "remove it" : "write " + meant;
            throw error("", position, "unknown field " + quoted(name) + ": " + step);
        }
    }

    private static @Nullable FieldDescriptor find(Descriptor type, String name) {
        for (FieldDescriptor field : type.getFields()) {
            if (name.equals(field.getJsonName()) || name.equals(field.getName())) {
                return field;
            }
        }
        return null;
    }

    private void readList(FieldDescriptor field, ByteArrayOutputStream out, int depth) throws IOException {
        expect(JsonToken.START_ARRAY);
        while (parser.nextToken() != JsonToken.END_ARRAY) {
            readValue(field, out, depth);
        }
    }

    private void readValue(FieldDescriptor field, ByteArrayOutputStream out, int depth) throws IOException {
        switch (field.getType()) {
            case MESSAGE -> {
                ByteArrayOutputStream message = new ByteArrayOutputStream();
                readMessage(field.getMessageType(), message, depth + 1);
                write(field, message.toByteArray(), out);
            }
            case BYTES -> write(field, readBytes(field), out);
            case STRING -> write(field, readString(field), out);
            case BOOL -> {
                if (!parser.currentToken().isBoolean()) {
                    throw invalidValue(field);
                }
                write(field, parser.getBooleanValue() ? 1 : 0, out);
            }
            case INT64 -> write(field, readInteger(field, MIN_INT64, MAX_INT64), out);
            case UINT64 -> write(field, readInteger(field, BigInteger.ZERO, MAX_UINT64), out);
            case ENUM -> readEnum(field, out);
            default -> throw new IllegalStateException("no request has a field like " + field);
        }
    }

    /** Writes a field, unless it has the default value, which proto3 omits. */
    private static void write(FieldDescriptor field, byte[] bytes, ByteArrayOutputStream out) {
        if (bytes.length > 0 || field.isRepeated() || field.hasPresence()) {
            writeVarint((field.getNumber() << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED, out);
            writeVarint(bytes.length, out);
            out.writeBytes(bytes);
        }
    }

    private static void write(FieldDescriptor field, long number, ByteArrayOutputStream out) {
        if (number != 0 || field.isRepeated() || field.hasPresence()) {
            writeVarint((field.getNumber() << 3) | WireFormat.WIRETYPE_VARINT, out);
            writeVarint(number, out);
        }
    }

    private static void writeVarint(long number, ByteArrayOutputStream out) {
        long rest = number;
        while ((rest & ~0x7fL) != 0) {
            out.write((int) ((rest & 0x7f) | 0x80));
            rest >>>= 7;
        }
        out.write((int) rest);
    }

    private byte[] readBytes(FieldDescriptor field) throws IOException {
        if (parser.currentToken() != JsonToken.VALUE_STRING) {
            throw invalidValue(field);
        }
        String base64 = parser.getText();
        boolean url = base64.indexOf('-') >= 0 || base64.indexOf('_') >= 0;
        try {
            return (url ? Base64.getUrlDecoder() : Base64.getDecoder()).decode(base64);
        } catch (IllegalArgumentException malformed) {
            throw invalidValue(field);
        }
    }

    private byte[] readString(FieldDescriptor field) throws IOException {
        if (parser.currentToken() != JsonToken.VALUE_STRING
                || !StandardCharsets.UTF_8.newEncoder().canEncode(parser.getText())) {
            throw invalidValue(field);
        }
        return parser.getText().getBytes(StandardCharsets.UTF_8);
    }

    private void readEnum(FieldDescriptor field, ByteArrayOutputStream out) throws IOException {
        if (parser.currentToken() != JsonToken.VALUE_STRING) {
            BigInteger min = BigInteger.valueOf(Integer.MIN_VALUE);
            write(field, readInteger(field, min, BigInteger.valueOf(Integer.MAX_VALUE)), out);
            return;
        }
        EnumValueDescriptor named = field.getEnumType().findValueByName(parser.getText());
        if (named != null) {
            write(field, named.getNumber(), out);
            return;
        }
        List<String> names = field.getEnumType().getValues().stream()
                .filter(one -> one.getNumber() != 0)
                .map(EnumValueDescriptor::getName)
                .toList();
        // The default would take its place, such as EQUAL in a comparison. As in etcd, a read accepts that,
        // unless the name resembles another value.
        if (!field.getContainingType().getName().equals("RangeRequest")
                || Spelling.variantOf(parser.getText(), names) != null) {
            throw invalidValue(field);
        }
    }

    /** Reads a whole number in any notation, also as text. */
    private long readInteger(FieldDescriptor field, BigInteger min, BigInteger max) throws IOException {
        JsonToken token = parser.currentToken();
        String digits = token.isNumeric() || token == JsonToken.VALUE_STRING ? parser.getText() : "";
        if (digits.length() > MAX_NUMBER_CHARACTERS || !NUMBER.matcher(digits).matches()) {
            throw invalidValue(field);
        }
        try {
            BigDecimal number = new BigDecimal(digits);
            long integerDigits = (long) number.precision() - number.scale();
            if (number.signum() == 0) {
                return 0;
            }
            // Otherwise an exponent such as 1e999999999 would take minutes.
            if (integerDigits > 0 && integerDigits <= MAX_DIGITS) {
                BigInteger integer = number.toBigIntegerExact();
                if (integer.compareTo(min) >= 0 && integer.compareTo(max) <= 0) {
                    return integer.longValue();
                }
            }
        } catch (ArithmeticException | NumberFormatException notWhole) {
            // The number has a fraction, or an exponent beyond those of BigDecimal.
        }
        throw invalidValue(field);
    }

    private EtcdException invalidValue(FieldDescriptor field) throws IOException {
        String type = field.getType().name().toLowerCase(Locale.ROOT);
        return error(
                "",
                parser.currentTokenLocation(),
                "invalid value for " + type + " field " + field.getJsonName() + ": " + token());
    }

    private void expect(JsonToken token) throws IOException {
        if (parser.currentToken() != token) {
            throw error("syntax error ", parser.currentTokenLocation(), "unexpected token " + token());
        }
    }

    /** Objects and arrays are shown by their first character. */
    private String token() throws IOException {
        return parser.hasToken(JsonToken.VALUE_STRING) ? quoted(parser.getText()) : parser.getText();
    }

    private static String quoted(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }

    private static EtcdException error(String kind, JsonLocation position, String message) {
        return invalid("proto: " + kind + place(position) + ": " + message);
    }

    private static String place(JsonLocation position) {
        return "(line " + position.getLineNr() + ":" + position.getColumnNr() + ")";
    }

    private static EtcdException invalid(String message) {
        return new EtcdException(GrpcStatus.INVALID_ARGUMENT, message);
    }
}
