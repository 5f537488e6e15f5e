package dev.rollcall.agent.http.gateway;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.SerializableString;
import com.fasterxml.jackson.core.io.CharacterEscapes;
import com.fasterxml.jackson.core.io.SerializedString;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.vertx.core.buffer.Buffer;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Translates an encoded protobuf message into the proto3 JSON that etcd returns, in parts. Neither the objects of the
 * message nor the complete JSON are in memory. Relies on the order that all protobuf libraries write: the elements of a list
 * follow each other.
 */
final class JsonEncoder implements Iterator<Buffer> {
    private static final int PART_BYTES = 64 << 10;
    private static final JsonFactory FACTORY =
            JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();

    private final CodedInputStream message;
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final JsonGenerator json;
    private final Deque<Level> open = new ArrayDeque<>();

    /** A message that has begun. */
    private static final class Level {
        final Descriptor type;
        final int outerLimit;
        /** List that has begun. */
        @Nullable
        FieldDescriptor list;

        Level(Descriptor type, int outerLimit) {
            this.type = type;
            this.outerLimit = outerLimit;
        }
    }

    JsonEncoder(Descriptor type, byte[] message) {
        try {
            this.message = CodedInputStream.newInstance(message);
            this.json = FACTORY.createGenerator(out);
            begin(type, message.length);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a response of a stream as a line. */
    static Buffer line(Descriptor type, byte[] message) {
        JsonEncoder encoder = new JsonEncoder(type, message);
        encoder.json.setCharacterEscapes(StreamEscapes.INSTANCE);
        Buffer line = Buffer.buffer("{\"result\":");
        encoder.forEachRemaining(line::appendBuffer);
        return line.appendString("}\n");
    }

    /** Returns the error that ends a stream as a line. */
    static Buffer errorLine(int code, String text) {
        return Buffer.buffer("{\"error\":")
                .appendBuffer(status(code, text, StreamEscapes.INSTANCE))
                .appendString("}\n");
    }

    /** Returns an error response. */
    static Buffer error(int code, String text) {
        return status(code, text, null);
    }

    /** Encodes a {@code google.rpc.Status}, whose details are always empty. */
    private static Buffer status(int code, String text, @Nullable CharacterEscapes escapes) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (JsonGenerator status = FACTORY.createGenerator(bytes)) {
            status.setCharacterEscapes(escapes);
            status.writeStartObject();
            status.writeNumberField("code", code);
            if (!text.isEmpty()) {
                status.writeStringField("message", text);
            }
            status.writeEndObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Buffer.buffer(bytes.toByteArray());
    }

    @Override
    public boolean hasNext() {
        return !open.isEmpty();
    }

    @Override
    public Buffer next() {
        if (open.isEmpty()) {
            throw new NoSuchElementException();
        }
        out.reset();
        try {
            while (!open.isEmpty() && out.size() < PART_BYTES) {
                step(open.getLast());
            }
            json.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Buffer.buffer(out.toByteArray());
    }

    private void begin(Descriptor type, int bytes) throws IOException {
        open.add(new Level(type, message.pushLimit(bytes)));
        json.writeStartObject();
    }

    /** Writes the next field or element, or the end of the message. */
    private void step(Level level) throws IOException {
        int tag = message.readTag();
        FieldDescriptor field = tag == 0 ? null : level.type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
        if (tag != 0 && field == null) {
            message.skipField(tag); // of a later version
            return;
        }
        if (level.list != null && level.list != field) {
            json.writeEndArray();
            level.list = null;
        }
        if (field == null) {
            json.writeEndObject();
            message.popLimit(level.outerLimit);
            open.removeLast();
            return;
        }
        if (level.list == null) {
            json.writeFieldName(field.getName());
            if (field.isRepeated()) {
                json.writeStartArray();
                level.list = field;
            }
        }
        writeValue(field);
    }

    private void writeValue(FieldDescriptor field) throws IOException {
        switch (field.getType()) {
            case MESSAGE -> begin(field.getMessageType(), message.readRawVarint32());
            case BYTES -> json.writeBinary(message.readByteArray());
            case STRING -> json.writeString(message.readString());
            case BOOL -> json.writeBoolean(message.readBool());
            case INT64 -> json.writeString(Long.toString(message.readInt64()));
            case UINT64 -> json.writeString(Long.toUnsignedString(message.readUInt64()));
            case UINT32 -> json.writeNumber(Integer.toUnsignedLong(message.readUInt32()));
            case ENUM -> {
                int number = message.readEnum();
                EnumValueDescriptor known = field.getEnumType().findValueByNumber(number);
                if (known == null) {
                    json.writeNumber(number);
                } else {
                    json.writeString(known.getName());
                }
            }
            default -> throw new IllegalStateException("no response has a field like " + field);
        }
    }

    /** Go escapes these characters only in streams, because it encodes the elements of a map a second time. */
    private static final class StreamEscapes extends CharacterEscapes {
        static final StreamEscapes INSTANCE = new StreamEscapes();
        private static final long serialVersionUID = 1;

        private final int[] ascii = standardAsciiEscapesForJSON();

        StreamEscapes() {
            ascii['<'] = ESCAPE_STANDARD;
            ascii['>'] = ESCAPE_STANDARD;
            ascii['&'] = ESCAPE_STANDARD;
        }

        @Override
        public int[] getEscapeCodesForAscii() {
            return ascii;
        }

        @Override
        public @Nullable SerializableString getEscapeSequence(int character) {
            return character == 0x2028 || character == 0x2029
                    ? new SerializedString("\\u" + Integer.toHexString(character))
                    : null;
        }
    }
}
