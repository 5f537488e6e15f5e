package dev.rollcall.agent.testing.bench.compare;

import java.util.List;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Sends up to 20 requests a second through the gateway of the Spring guide, one at a time and without retries. */
final class GatewayClient implements AutoCloseable {
    /** The port of a request that has failed. */
    static final int FAILED = 0;

    static final String PATH = "/orders";
    private static final Pattern SERVED = Pattern.compile("orders from port (\\d+)\n");
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);
    private static final int RECENT = 40;

    private final List<Response> responses = new CopyOnWriteArrayList<>();
    private final LoadThreads workers = new LoadThreads(1);

    /** @param port of the instance that has responded */
    record Response(long nanos, int port) {}

    GatewayClient(HttpApi gateway) {
        var unused = workers.start(() -> {
            while (!Thread.currentThread().isInterrupted()) {
                long startNanos = System.nanoTime();
                Matcher served = SERVED.matcher(gateway.tryGet(PATH).orElse(""));
                responses.add(
                        new Response(System.nanoTime(), served.matches() ? Integer.parseInt(served.group(1)) : FAILED));
                TimeUnit.NANOSECONDS.sleep(startNanos + INTERVAL_NANOS - System.nanoTime());
            }
            return responses;
        });
    }

    List<Response> since(long nanos) {
        return responses.stream()
                .filter(response -> response.nanos() - nanos >= 0)
                .toList();
    }

    /** Returns the ports of the last 40 responses. */
    Set<Integer> recentPorts() {
        List<Response> all = List.copyOf(responses);
        return all.stream()
                .skip(Math.max(0, all.size() - RECENT))
                .map(Response::port)
                .collect(Collectors.toSet());
    }

    @Override
    public void close() {
        workers.close();
    }
}
