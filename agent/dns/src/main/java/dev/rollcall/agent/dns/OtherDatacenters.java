package dev.rollcall.agent.dns;

import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Warns once about each datacenter in DNS queries that is not the datacenter of this agent. Thread-safe. */
final class OtherDatacenters implements Consumer<String> {
    /** Clients choose the names, so further ones are not logged. */
    static final int MAX_NAMES = 32;

    private static final Logger LOG = LoggerFactory.getLogger(OtherDatacenters.class);

    private final String own;
    private final Set<String> logged = new HashSet<>();

    OtherDatacenters(String own) {
        this.own = own;
    }

    @Override
    public void accept(String datacenter) {
        if (!datacenter.equals(own) && isNew(datacenter)) {
            LOG.warn(
                    "DNS queries for the datacenter {} get the instances of this cluster, whose datacenter is {}:"
                            + " correct the name in the clients, or set --datacenter",
                    datacenter,
                    own);
        }
    }

    private synchronized boolean isNew(String datacenter) {
        return logged.size() < MAX_NAMES && logged.add(datacenter);
    }
}
