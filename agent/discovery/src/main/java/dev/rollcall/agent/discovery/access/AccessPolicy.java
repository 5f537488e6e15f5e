package dev.rollcall.agent.discovery.access;

import dev.rollcall.agent.transport.net.RelayHeaders;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * What an agent asks of callers while authentication is enabled.
 *
 * @param anonymous where callers need no credentials for lookups
 * @param lendsUser whether those callers also act as the user of the agent; never as that of the voters
 * @param readPermission whether lookups need read permission
 * @param certificates returns whom the client certificate of a session stands for: a user, the fingerprint of a key, or null
 * @param hostUser the user of this host in a cluster with an authority; null in any other
 */
public record AccessPolicy(
        Hosts anonymous,
        boolean lendsUser,
        boolean readPermission,
        Function<SSLSession, @Nullable String> certificates,
        @Nullable String hostUser) {
    public static final AccessPolicy DEFAULT = new AccessPolicy(Hosts.LOCAL, true, false, session -> null, null);

    /** A choice of hosts. */
    public enum Hosts {
        NONE,
        /** The loopback interface and unix sockets. */
        LOCAL,
        ALL
    }

    /** Whether a request comes from one of the {@link #anonymous} hosts. Header names are in lower case. */
    public boolean trusts(boolean local, Predicate<CharSequence> hasHeader) {
        return anonymous == Hosts.LOCAL ? local && !RelayHeaders.isRelayed(hasHeader) : anonymous == Hosts.ALL;
    }
}
