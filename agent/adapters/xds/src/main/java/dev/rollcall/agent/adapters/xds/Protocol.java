package dev.rollcall.agent.adapters.xds;

import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Target;
import java.util.List;
import java.util.Locale;

/** How Envoy talks to the instances of a service. They choose it with metadata, or with the name of the port. */
enum Protocol {
    HTTP,
    HTTP2,
    /** That of the request that Envoy has received. */
    DOWNSTREAM;

    /** Counts the instances that name each protocol. The others do not count. */
    static final class Votes {
        private int http;
        private int http2;
        private int downstream;

        /** @param port empty for the default port */
        Votes add(List<ServiceInstance> instances, String port) {
            for (ServiceInstance instance : instances) {
                switch (voteOf(instance, port).toLowerCase(Locale.ROOT)) {
                    case "http" -> http++;
                    case "http2", "h2c", "grpc" -> http2++;
                    case "downstream" -> downstream++;
                    default -> {}
                }
            }
            return this;
        }

        private static String voteOf(ServiceInstance instance, String port) {
            if (!port.isEmpty() && !Target.isPortNumber(port)) {
                return instance.meta().getOrDefault("protocol-" + port, Target.namesHttp2(port) ? "http2" : "");
            }
            String byName = instance.ports().entrySet().stream()
                    .filter(named -> named.getValue() == instance.port())
                    .findFirst()
                    .map(named -> voteOf(instance, named.getKey()))
                    .orElse("");
            // A number may stand for a named port, which does not have the protocol of the default one.
            return port.isEmpty() || byName.isEmpty() ? instance.meta().getOrDefault("protocol", byName) : byName;
        }

        Protocol winner() {
            return http >= Math.max(http2, downstream) ? HTTP : http2 >= downstream ? HTTP2 : DOWNSTREAM;
        }
    }
}
