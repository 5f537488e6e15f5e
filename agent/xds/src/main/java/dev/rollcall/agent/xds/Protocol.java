package dev.rollcall.agent.xds;

import dev.rollcall.registry.model.Instance;
import java.util.List;
import java.util.Locale;

/** How Envoy talks to the instances of a service. They choose it with the metadata {@code protocol}. */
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

        Votes add(List<Instance> instances) {
            for (Instance instance : instances) {
                switch (instance.meta().getOrDefault("protocol", "").toLowerCase(Locale.ROOT)) {
                    case "http" -> http++;
                    case "http2", "grpc" -> http2++;
                    case "downstream" -> downstream++;
                    default -> {}
                }
            }
            return this;
        }

        Protocol winner() {
            return http >= Math.max(http2, downstream) ? HTTP : http2 >= downstream ? HTTP2 : DOWNSTREAM;
        }
    }
}
