package dev.rollcall.agent.server;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.store.Member;
import dev.rollcall.agent.transport.net.HostAddress;
import io.vertx.core.Vertx;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Monitors the address at which other hosts reach a voter's host. Also logs a warning once if the client port is only
 * reachable from this host although the cluster has other hosts. Confined to one event loop.
 */
final class AddressWatch {
    private static final Logger log = LoggerFactory.getLogger(AddressWatch.class);
    private static final long INTERVAL_MS = 1_000;

    private final AgentConfig config;
    private final Member member;
    private final Consumer<@Nullable String> listener;
    private @Nullable String lastAddress;
    private boolean warned;

    AddressWatch(AgentConfig config, Member member, Consumer<@Nullable String> listener) {
        this.config = config;
        this.member = member;
        this.listener = listener;
    }

    void start(Vertx vertx) {
        vertx.runOnContext(v -> {
            check();
            vertx.setPeriodic(INTERVAL_MS, id -> check());
        });
    }

    private void check() {
        String address = member.address().host();
        if (!address.equals(lastAddress)) {
            lastAddress = address;
            listener.accept(address);
        }
        if (!warned && servesThisHostOnly() && !member.address().otherHosts().isEmpty()) {
            warned = true;
            log.warn(
                    "the client port listens on {} only, which clients on other hosts cannot reach: set"
                            + " --listen-client-urls http://0.0.0.0:2379",
                    config.listen().clientUrls());
        }
    }

    private boolean servesThisHostOnly() {
        return config.listen().clientUrls().stream().allMatch(url -> HostAddress.isLoopback(url.host()));
    }
}
