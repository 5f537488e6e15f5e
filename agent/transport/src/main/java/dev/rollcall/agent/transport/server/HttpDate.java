package dev.rollcall.agent.transport.server;

import io.netty.handler.codec.DateFormatter;
import io.netty.util.AsciiString;
import java.time.Instant;
import java.util.Date;

/** The value of the header {@code Date}, which is formatted once a second. Caches need it, and operators compare clocks with it. */
record HttpDate(long second, AsciiString text) {
    private static volatile HttpDate last = new HttpDate(0, AsciiString.EMPTY_STRING);

    static AsciiString now() {
        long second = System.currentTimeMillis() / 1_000;
        HttpDate date = last;
        if (date.second != second) {
            date = new HttpDate(second, AsciiString.of(DateFormatter.format(Date.from(Instant.ofEpochSecond(second)))));
            last = date;
        }
        return date.text;
    }
}
