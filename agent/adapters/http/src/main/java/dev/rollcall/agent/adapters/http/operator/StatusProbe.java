package dev.rollcall.agent.adapters.http.operator;

import io.vertx.core.Future;

/** Requests the status of a member at one of its published client URLs. */
@FunctionalInterface
public interface StatusProbe {
    /**
     * Returns the encoded {@code StatusResponse} of the member, or fails within the timeout.
     *
     * @param clientUrl client URL as published by the member
     * @param timeoutMs timeout of the request
     */
    Future<byte[]> status(String clientUrl, long timeoutMs);
}
