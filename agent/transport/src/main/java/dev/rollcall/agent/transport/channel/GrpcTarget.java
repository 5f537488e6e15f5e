package dev.rollcall.agent.transport.channel;

/** A server that a {@link GrpcClient} connects to. */
public interface GrpcTarget {
    String host();

    int port();

    boolean tls();

    /** Returns {@code host:port}. */
    String authority();
}
