package dev.rollcall.agent.base.channel;

/** A server that a {@link GrpcClient} connects to. */
public interface Target {
    String host();

    int port();

    boolean tls();

    /** Returns {@code host:port}. */
    String authority();
}
