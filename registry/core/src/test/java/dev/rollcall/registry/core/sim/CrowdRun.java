package dev.rollcall.registry.core.sim;

import java.util.List;
import java.util.function.LongConsumer;

/** Simulates one seed of a crowd, like {@link SeedRun}. */
public final class CrowdRun implements LongConsumer {
    @Override
    public void accept(long seed) {
        run(seed);
    }

    static List<String> run(long seed) {
        return SeedRun.withVertx(vertx -> new CrowdSimulation(seed, vertx).run());
    }
}
