package dev.rollcall.registry.model;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** How far a probe of a port goes. Each further step tells more of the process behind it. */
public enum PortProtocol {
    /** Only the beginning of a TCP handshake, which the kernel answers and no process sees. */
    NONE,
    /** A whole connection on which nothing is sent. A proxy closes it if its process is gone. No record can ask for this. */
    TCP,
    /** One fixed request, to which a server of HTTP or gRPC responds with something. */
    HTTP,
    /** A TLS handshake. */
    TLS;

    /** Returns the value in a record. */
    public String text() {
        return name().toLowerCase(Locale.ROOT);
    }

    /** Reads the value in a record. Programs that write records themselves may have given the field another meaning. */
    static PortProtocol decode(@Nullable Object value) {
        return HTTP.text().equals(value) ? HTTP : TLS.text().equals(value) ? TLS : NONE;
    }
}
