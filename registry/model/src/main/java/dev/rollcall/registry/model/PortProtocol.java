package dev.rollcall.registry.model;

import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** How far a probe of a port goes. Each further step tells more of the process behind it. */
public enum PortProtocol {
    /** Only the beginning of a TCP handshake, which the kernel answers and no process sees. */
    NONE,
    /** A whole connection on which nothing is sent. A proxy closes it if its process is gone. No record can ask for this. */
    TCP,
    /** The same, and the server has to close after the probe has. A frozen process fails this, as it fails a TTL or a command. */
    UNKNOWN,
    /** One fixed request, to which a server of HTTP or gRPC responds with something. */
    HTTP,
    /** A TLS handshake. */
    TLS;

    private static final List<PortProtocol> IN_RECORDS = List.of(UNKNOWN, HTTP, TLS);

    /** Returns the value in a record. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Whether a check has shown that the port takes a probe as an ordinary request. */
    public boolean isRequest() {
        return this == HTTP || this == TLS;
    }

    /** Reads the value in a record. Programs that write records themselves may have given the field another meaning. */
    static PortProtocol decode(@Nullable Object value) {
        for (PortProtocol protocol : IN_RECORDS) {
            if (protocol.text().equals(value)) {
                return protocol;
            }
        }
        return NONE;
    }
}
