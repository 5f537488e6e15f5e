package dev.rollcall.client.wire;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.util.function.BiConsumer;

/**
 * Parses a {@code text/event-stream} body into events, following the WHATWG rules as far as a client that never resumes
 * a stream needs them. Lines end in LF, CR or CRLF, a blank line ends an event, data lines are joined by LF, comments
 * and unknown fields are skipped. The {@code id} field is ignored, because each event of an agent is a full list.
 */
public final class EventStreamParser {
    /** The name of the event that stands for an empty comment, with which an agent shows that it lives. */
    public static final String HEARTBEAT = ":";

    private static final String DEFAULT_EVENT = "message";
    private static final char BYTE_ORDER_MARK = '\uFEFF';

    private final int maxEventBytes;
    private final BiConsumer<String, String> onEvent;

    private final ByteArrayOutputStream line = new ByteArrayOutputStream();
    private final StringBuilder data = new StringBuilder();
    private String event = DEFAULT_EVENT;
    private boolean hasData;
    private boolean firstLine = true;
    private boolean afterCarriageReturn;

    /**
     * @param maxEventBytes maximum size of one event
     * @param onEvent receives the name and data of each event
     */
    public EventStreamParser(int maxEventBytes, BiConsumer<String, String> onEvent) {
        this.maxEventBytes = maxEventBytes;
        this.onEvent = onEvent;
    }

    /**
     * Parses the next bytes of the body.
     *
     * @throws IllegalArgumentException if an event exceeds the maximum size
     */
    public void feed(byte[] bytes) {
        int start = 0;
        for (int i = 0; i < bytes.length; i++) {
            byte b = bytes[i];
            if (b == '\n' && afterCarriageReturn) {
                start = i + 1;
            } else if (b == '\n' || b == '\r') {
                append(bytes, start, i);
                endLine();
                start = i + 1;
            }
            afterCarriageReturn = b == '\r';
        }
        append(bytes, start, bytes.length);
    }

    private void append(byte[] bytes, int from, int to) {
        if (line.size() + data.length() + (to - from) > maxEventBytes) {
            throw new IllegalArgumentException("event larger than " + maxEventBytes + " bytes");
        }
        line.write(bytes, from, to - from);
    }

    private void endLine() {
        String text = line.toString(StandardCharsets.UTF_8);
        line.reset();
        if (firstLine && !text.isEmpty() && text.charAt(0) == BYTE_ORDER_MARK) {
            text = text.substring(1);
        }
        firstLine = false;
        if (text.isEmpty()) {
            endEvent();
        } else if (text.equals(HEARTBEAT)) {
            onEvent.accept(HEARTBEAT, "");
        } else {
            field(text);
        }
    }

    private void field(String text) {
        int colon = text.indexOf(':');
        String name = colon < 0 ? text : text.substring(0, colon);
        String value = colon < 0 ? "" : text.substring(colon + 1);
        if (value.startsWith(" ")) {
            value = value.substring(1);
        }
        if (name.equals("event")) {
            event = value;
        } else if (name.equals("data")) {
            data.append(hasData ? "\n" : "").append(value);
            hasData = true;
        }
    }

    private void endEvent() {
        String name = event;
        String text = data.toString();
        boolean complete = hasData;
        event = DEFAULT_EVENT;
        data.setLength(0);
        hasData = false;
        if (complete) {
            onEvent.accept(name, text);
        }
    }
}
