package dev.rollcall.agent.store.etcd.json;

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
import java.util.Base64;
import java.util.Deque;
import java.util.Iterator;
import java.util.NoSuchElementException;
import org.jspecify.annotations.Nullable;

/**
 * Translates an encoded protobuf message into the proto3 JSON that etcd returns, in parts. Neither the objects of the
 * message nor the complete JSON are in memory. Relies on the order that all protobuf libraries write: the elements of a list
 * follow each other. A message that arrives in parts must have no strings, which holds for responses with keys.
 */
final class JsonEncoder implements Iterator<Buffer> {
    private static final int PART_BYTES = 64 << 10;
    private static final JsonFactory FACTORY =
            JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();

    /** A tag with a number or a length. */
    private static final int FIELD_HEAD_BYTES = 15;

    /** Bytes of a value that are translated in one step; a multiple of three, so that Base64 adds no padding. */
    private static final int SLICE_BYTES = 24 << 10;

    private final int size;

    /** The part of the message that has arrived, and its offset in the message. */
    private CodedInputStream message = CodedInputStream.newInstance(new byte[0]);

    private int offset;
    private int received;

    /** Untranslated bytes of a long value that has begun, and whether its field is unknown. */
    private int valueLeft;

    private boolean skipping;

    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final JsonGenerator json;
    private final Deque<Level> open = new ArrayDeque<>();

    /** A message that has begun. */
    private static final class Level {
        final Descriptor type;
        final int end;
        /** List that has begun. */
        @Nullable
        FieldDescriptor list;

        Level(Descriptor type, int end) {
            this.type = type;
            this.end = end;
        }
    }

    JsonEncoder(Descriptor type, byte[] message) {
        this(type, message.length);
        add(message);
    }

    /** Creates an encoder for a message of this size, whose bytes follow with {@link #add}. */
    JsonEncoder(Descriptor type, int size) {
        this.size = size;
        try {
            this.json = FACTORY.createGenerator(out);
            begin(type, size);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether {@link #next} cannot go on without the next bytes of the message. */
    boolean needsInput() {
        return received < size && received - position() < FIELD_HEAD_BYTES;
    }

    /** Adds the next bytes of the message. */
    void add(byte[] part) {
        int from = position();
        byte[] bytes = part;
        if (from < received) {
            bytes = new byte[received - from + part.length];
            try {
                System.arraycopy(message.readRawBytes(received - from), 0, bytes, 0, received - from);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            System.arraycopy(part, 0, bytes, received - from, part.length);
        }
        message = CodedInputStream.newInstance(bytes);
        offset = from;
        received += part.length;
    }

    private int position() {
        return offset + message.getTotalBytesRead();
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
        Buffer status = status(code, text, StreamEscapes.INSTANCE);
        return Buffer.buffer("{\"error\":").appendBuffer(status).appendString("}\n");
    }

    /** Encodes a {@code google.rpc.Status}, whose details are always empty. Only streams need escapes. */
    static Buffer status(int code, String text, @Nullable CharacterEscapes escapes) {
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
            while (!open.isEmpty() && out.size() < PART_BYTES && !needsInput()) {
                if (valueLeft > 0) {
                    continueValue();
                } else {
                    step(open.getLast());
                }
            }
            json.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return Buffer.buffer(out.toByteArray());
    }

    private void begin(Descriptor type, int bytes) throws IOException {
        open.add(new Level(type, position() + bytes));
        json.writeStartObject();
    }

    /** Writes the next field or element, or the end of the message. */
    private void step(Level level) throws IOException {
        int tag = position() < level.end ? message.readTag() : 0;
        FieldDescriptor field = tag == 0 ? null : level.type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
        if (tag != 0 && field == null) {
            skip(tag); // of a later version
            return;
        }
        if (level.list != null && level.list != field) {
            json.writeEndArray();
            level.list = null;
        }
        if (field == null) {
            json.writeEndObject();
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

    private void skip(int tag) throws IOException {
        if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED) {
            valueLeft = message.readRawVarint32();
            skipping = true;
        } else {
            message.skipField(tag);
        }
    }

    private void beginValue(int bytes) throws IOException {
        if (bytes <= Math.min(SLICE_BYTES, received - position())) {
            json.writeBinary(message.readRawBytes(bytes));
        } else {
            json.writeRawValue("\"");
            json.flush();
            valueLeft = bytes;
            skipping = false;
        }
    }

    private void continueValue() throws IOException {
        int available = Math.min(SLICE_BYTES, received - position());
        // A message that ends too early fails below.
        byte[] slice = message.readRawBytes(valueLeft <= available ? valueLeft : Math.max(3, available / 3 * 3));
        valueLeft -= slice.length;
        if (!skipping) {
            out.writeBytes(Base64.getEncoder().encode(slice));
            if (valueLeft == 0) {
                out.write('"');
            }
        }
    }

    private void writeValue(FieldDescriptor field) throws IOException {
        switch (field.getType()) {
            case MESSAGE -> begin(field.getMessageType(), message.readRawVarint32());
            case BYTES -> beginValue(message.readRawVarint32());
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
