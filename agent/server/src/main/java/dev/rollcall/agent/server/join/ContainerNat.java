package dev.rollcall.agent.server.join;

import dev.rollcall.agent.transport.net.HostAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Where this process runs, which decides what it means that a member sees it at another address than its own. */
public enum ContainerNat {
    /** Its host translates its address, which other hosts cannot reach. */
    DOCKER,
    /** Nodes translate the addresses of pods on some routes, although they are reachable. */
    KUBERNETES,
    /** A load balancer in front of the members also translates, so only an address of a container's bridge counts. */
    UNKNOWN;

    public static final ContainerNat HERE = detect();

    private static ContainerNat detect() {
        if (System.getenv("KUBERNETES_SERVICE_HOST") != null) {
            return KUBERNETES;
        }
        return Files.exists(Path.of("/.dockerenv")) || Files.exists(Path.of("/run/.containerenv")) ? DOCKER : UNKNOWN;
    }

    /**
     * Returns the address of the container's host, if the member sees it in place of the local one; otherwise an empty text.
     *
     * @param local the local address of the connection to the member
     * @param caller the address and the port that the member has reported; empty if it has not
     */
    String seenAs(@Nullable String local, String caller) {
        String seen = caller.replaceAll("^\\[|]?:\\d+$", "");
        boolean translated = local != null
                && HostAddress.isExternal(local)
                && (this == DOCKER || (this == UNKNOWN && HostAddress.isOfContainerBridge(local)))
                && !seen.equals(local)
                && HostAddress.isExternal(seen)
                && !HostAddress.isAssigned(seen)
                // That is the proxy of a published port, which hides the host.
                && !(HostAddress.isOfContainerBridge(seen) && seen.endsWith(".0.1"));
        return translated ? seen : "";
    }

    /**
     * Returns the {@link dev.rollcall.registry.model.ServiceAttributes#seenAs} of the instances at this agent's address. The address
     * of a bridge is a guess also without a translation, which a member on the same host does not see, and etcd does not report.
     *
     * @param seenAs the result of {@link #seenAs}
     */
    public String ofInstances(@Nullable String address, String seenAs) {
        boolean onBridge = this == DOCKER && address != null && HostAddress.isOfContainerBridge(address);
        return seenAs.isEmpty() && onBridge ? String.valueOf(address) : seenAs;
    }
}
