package dev.rollcall.storage.apply;

import com.google.protobuf.MessageLite;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.mvcc.DeferredResponse;
import org.jspecify.annotations.Nullable;

/**
 * Result of applying one command. Exactly one of {@code response} and {@code error} is set.
 *
 * @param kind kind of the command
 * @param index log index of the entry
 * @param term term of the entry
 * @param requestId request id of the command
 * @param origin member that received the request
 * @param revision store revision after the command
 * @param response API response without header
 * @param error API error
 * @param responseBytes bytes reserved from the {@link ResponseBudget}
 * @param deferred the response, if the only error is that the budget had no memory for it
 */
public record CommandResult(
        CommandKind kind,
        long index,
        long term,
        long requestId,
        long origin,
        long revision,
        @Nullable MessageLite response,
        @Nullable EtcdException error,
        long responseBytes,
        @Nullable DeferredResponse deferred) {}
