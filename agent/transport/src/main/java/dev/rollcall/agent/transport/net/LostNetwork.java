package dev.rollcall.agent.transport.net;

import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Detects that all interfaces with an address were removed from the network namespace of this process. That happens to a container
 * that has joined the network of another one, when that one stops. An interface that is only down or has lost its address still
 * counts, and a process that has never had one has lost nothing. Thread-safe.
 */
public final class LostNetwork {
    /** Has an entry for each interface of this namespace, and exists only on Linux. */
    private static final Path INTERFACES = Path.of("/proc/sys/net/ipv4/conf");

    private final Supplier<List<String>> addressed;
    private final Predicate<String> exists;
    private volatile List<String> known = List.of();

    /** @param addressed returns the names of the interfaces that have an external address */
    LostNetwork(Supplier<List<String>> addressed, Predicate<String> exists) {
        this.addressed = addressed;
        this.exists = exists;
        refresh();
    }

    /** Starts with the interfaces that this process has at this time. */
    public static LostNetwork watch() {
        return new LostNetwork(LostNetwork::addressed, name -> Files.exists(INTERFACES.resolve(name)));
    }

    /** Returns what was lost and what to do; null if nothing was. */
    public @Nullable String problem() {
        return known.stream().anyMatch(exists) || refresh() || known.isEmpty()
                ? null
                : "no network interface is left, since " + String.join(", ", known)
                        + " was removed: if this container uses the"
                        + " network of another one, restart it after that one";
    }

    private boolean refresh() {
        List<String> current = addressed.get().stream().filter(exists).toList();
        if (!current.isEmpty()) {
            known = current;
        }
        return !current.isEmpty();
    }

    private static List<String> addressed() {
        try {
            return HostAddress.byInterface().entrySet().stream()
                    .filter(each -> !each.getValue().isEmpty())
                    .map(each -> each.getKey())
                    .toList();
        } catch (SocketException none) {
            return List.of();
        }
    }
}
