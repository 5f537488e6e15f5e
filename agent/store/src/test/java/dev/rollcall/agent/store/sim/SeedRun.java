package dev.rollcall.agent.store.sim;

import java.util.function.LongConsumer;

/** Runs one seed. Its interface has only types of the JDK, so that the class loader of a mutant can provide it. */
public final class SeedRun implements LongConsumer {
    @Override
    public void accept(long seed) {
        new Simulation(seed).run();
    }

    /** Runs a cluster with an authority. */
    public static final class OfHosts implements LongConsumer {
        @Override
        public void accept(long seed) {
            new Simulation(-seed).run();
        }
    }
}
