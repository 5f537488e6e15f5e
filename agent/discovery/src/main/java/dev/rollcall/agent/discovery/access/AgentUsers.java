package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.call.Backend;
import org.jspecify.annotations.Nullable;

/**
 * The users of an agent.
 *
 * @param name of the user that registers its services
 * @param agent executes calls as that user
 * @param reader executes calls as {@code --read-user}; null if there is none
 * @param clients executes the calls of clients, with their own credentials
 */
public record AgentUsers(
        AuthenticationState authentication,
        String name,
        Backend agent,
        @Nullable Backend reader,
        Backend clients) {}
