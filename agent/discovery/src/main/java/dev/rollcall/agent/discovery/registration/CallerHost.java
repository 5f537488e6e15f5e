package dev.rollcall.agent.discovery.registration;

import dev.rollcall.agent.discovery.access.Permit;
import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.RelayHeaders;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The host from which a registration comes. Only a caller on the agent's host may leave its address to the agent, because another
 * service can have the same port there.
 *
 * @param address of the connection; null if it comes from the agent's own address or over loopback
 * @param relayed whether a proxy has sent the request, which hides the caller
 * @param authenticated whether the store has verified credentials of the caller
 */
record CallerHost(@Nullable InetAddress address, boolean relayed, boolean authenticated) {
    static CallerHost of(Permit permit) {
        return new CallerHost(
                permit.http().otherHost().map(HostAddress::address).orElse(null),
                RelayHeaders.isRelayed(permit.http()::hasHeader),
                permit.isAuthenticated());
    }

    /**
     * Gives a definition without an address that of a caller on another host.
     *
     * @throws InvalidServiceException if that address is unknown, or a check would examine the agent's host in its place
     */
    ServiceDefinition place(ServiceDefinition given) {
        requireMayRun(given.checks());
        if (given.address() == null && (relayed || (address != null && address.isLinkLocalAddress()))) {
            String cause = relayed ? "has passed a proxy" : "comes from a link-local address";
            throw new InvalidServiceException("the request " + cause + ", so the address of " + given.name()
                    + " is unknown: set the address of the service in the registration");
        }
        if (address == null) {
            return given;
        }
        String caller = NetUtil.toAddressString(address);
        ServiceDefinition placed = given.address() == null ? given.withAddress(caller) : given;
        if (address.equals(HostAddress.address(String.valueOf(placed.address()))) && isOtherHost()) {
            given.checks().forEach(check -> requireOfCaller(check.action().host(), caller, given.address() == null));
        }
        String host = String.valueOf(placed.address());
        // The Java client and Spring guess the address of their container, too.
        return isOtherHost() && HostAddress.isOfContainerBridge(host)
                ? placed.toBuilder().attributes(all -> all.withSeenAs(host)).build()
                : placed;
    }

    /** A container that gives its own address may be checked at a port that it publishes on the agent's host. */
    private static void requireOfCaller(@Nullable String target, String caller, boolean withoutAddress) {
        if (target != null && (HostAddress.isLoopback(target) || (withoutAddress && HostAddress.isAssigned(target)))) {
            throw new InvalidServiceException(
                    "a check of " + target + " would examine the agent's host, but the request comes from " + caller
                            + ": put the address of the service into the registration and into its checks");
        }
    }

    /** Refuses a further check that would examine the agent's host for an instance on that of the caller. */
    void requireFits(CheckDefinition check, String instanceAddress) {
        if (address != null && address.equals(HostAddress.address(instanceAddress)) && isOtherHost()) {
            requireOfCaller(check.action().host(), NetUtil.toAddressString(address), false);
        }
    }

    /** A command runs as the agent's user, so reaching the agent's port is not enough for it. */
    void requireMayRun(List<CheckDefinition> checks) {
        boolean runsCommand = checks.stream().anyMatch(check -> check.type() == CheckAction.Type.COMMAND);
        if (runsCommand && !authenticated && (relayed || isOtherHost())) {
            throw new RejectedException(
                    403,
                    "Permission denied: a command check from another host needs authentication: put the service into the"
                            + " services file of the agent, or run 'rollcall auth init' and send a token");
        }
    }

    private boolean isOtherHost() {
        return address != null && !HostAddress.isAssigned(address.getHostAddress());
    }
}
