package dev.rollcall.agent.transport.server;

import dev.rollcall.storage.api.GrpcStatus;

/**
 * The call handler of a gRPC server, with its message size limit and overload status.
 *
 * @param handler of all calls
 * @param maxMessageBytes largest request message, before and after decompression
 * @param overloaded status of calls that are refused because {@link ClientMemoryLimiter} has reached a limit
 */
public record GrpcService(CallHandler handler, int maxMessageBytes, GrpcStatus overloaded) {}
