package dev.rollcall.agent.testing.it.agreement;

import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A random instance, and what readers have to show of it. The expectation uses no code of the product.
 *
 * @param id empty if the writer chooses it
 * @param port unique among all instances
 * @param plain whether its writer knows no named ports, no WAN address and no warning
 */
record Planned(
        String name, String id, String address, int port, String status, int weight, int warningWeight, boolean plain) {
    static final String PORT_NAME = "admin";

    /** The named port is this much above the default one. */
    static final int PORT_OFFSET = 10_000;

    static List<String> names(Random random) {
        return Stream.of(
                        "plain-",
                        "order_service",
                        "Order.API",
                        "BILLING",
                        "Long_" + "x".repeat(45) + ".Name_of_service.v")
                .map(name -> name + random.nextInt(1_000))
                .toList();
    }

    static Planned random(Random random, String name, int port, Writer writer) {
        // The long ids differ only beyond the length of a label.
        String id = oneOf(random, List.of("i", "Node_", "web.eu:", "long-".repeat(20))) + port;
        String address =
                oneOf(random, List.of("127.0.0.1", "127.0.1." + random.nextInt(1, 255), "::1", Host.SERVICE_HOST));
        String status = oneOf(random, List.of("passing", "passing", "warning", "warning", "critical"));
        boolean inUnits = writer.module.equals("consul");
        int weight = inUnits ? 100 * random.nextInt(1, 12) : weight(random);
        int warningWeight = inUnits ? 100 * random.nextInt(4) : weight;
        boolean plain = writer == Writer.EUREKA;
        status = plain ? status.replace("warning", "passing") : status;
        return new Planned(
                name, writer == Writer.LIBRARY ? "" : id, address, port, status, weight, warningWeight, plain);
    }

    static int weight(Random random) {
        return oneOf(random, List.of(1, 7, 100, 250, 1_000, 65_535));
    }

    static <T> T oneOf(Random random, List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    String tag() {
        return List.of("canary", "old", "stable").get(port % 3);
    }

    Map<String, Integer> ports() {
        return plain || port % 4 == 0 ? Map.of() : Map.of(PORT_NAME, port + PORT_OFFSET);
    }

    String wanHost() {
        return plain ? address : port % 7 == 0 ? "::1" : "127.0.2." + (1 + port % 200);
    }

    /** Returns 0 if the WAN address has no port. */
    int wanPort() {
        return plain || port % 2 == 0 ? 0 : port + 2 * PORT_OFFSET;
    }

    String wanAddress() {
        return wanPort() == 0 ? wanHost() : wanHost().replace("::1", "[::1]") + ":" + wanPort();
    }

    Seen expectedAtOtherSite() {
        return new Seen(
                name,
                id,
                wanHost(),
                wanPort() == 0 ? port : wanPort(),
                expected().weight());
    }

    Planned drained() {
        return new Planned(name, id, address, port, "draining", weight, warningWeight, plain);
    }

    /** A warning can reduce an operator's weight, and never raises it. */
    Planned overridden(int set) {
        return new Planned(
                name,
                id,
                address,
                port,
                status,
                set,
                warningWeight < weight ? Math.min(warningWeight, set) : set,
                plain);
    }

    static boolean getsTraffic(String status) {
        return status.equals("passing") || status.equals("warning");
    }

    Seen expected() {
        return new Seen(name, id, address, port, Math.max(1, status.equals("warning") ? warningWeight : weight));
    }
}
