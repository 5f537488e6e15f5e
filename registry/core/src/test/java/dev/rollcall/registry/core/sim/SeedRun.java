package dev.rollcall.registry.core.sim;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.function.Function;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Simulates one seed. Mutants load it in a class loader of their own. {@code -Dsim.log=true} shows the agents' logs. */
public final class SeedRun implements LongConsumer {
    /** Agents sync their files, which takes most of the time on a disk. */
    private static final Path MEMORY = Path.of("/dev/shm");

    @Override
    public void accept(long seed) {
        run(seed);
    }

    static Simulation.Outcome run(long seed) {
        return withVertx(vertx -> {
            try {
                return run(seed, vertx);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
    }

    private static Simulation.Outcome run(long seed, Vertx vertx) throws IOException {
        Path directory = Files.isWritable(MEMORY)
                ? Files.createTempDirectory(MEMORY, "discovery")
                : Files.createTempDirectory("discovery");
        try {
            new Witnesses(seed, vertx).run();
            new Disasters(seed, vertx).run();
            return new Simulation(seed, vertx, directory).run();
        } finally {
            delete(directory);
        }
    }

    /** Runs a simulation with the agents' logs turned off. */
    static <T> T withVertx(Function<Vertx, T> simulation) {
        Logger log = (Logger) LoggerFactory.getLogger("dev.rollcall");
        Level level = log.getLevel();
        log.setLevel(Boolean.getBoolean("sim.log") ? Level.DEBUG : Level.OFF);
        Vertx vertx = Vertx.vertx();
        try {
            return simulation.apply(vertx);
        } finally {
            vertx.close().await();
            log.setLevel(level);
        }
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
