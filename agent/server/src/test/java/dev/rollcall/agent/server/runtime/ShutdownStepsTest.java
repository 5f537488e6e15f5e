package dev.rollcall.agent.server.runtime;

import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.server.config.flags.ConfigLoader;
import dev.rollcall.agent.server.runtime.ShutdownSteps.Step;
import dev.rollcall.registry.platform.settings.ConfigException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ShutdownStepsTest {
    @Test
    void stepsThatAllTimeOutFitIntoTheDefaultOfDocker() throws ConfigException {
        long drainMs = ConfigLoader.load(new String[0], Map.of())
                .discovery()
                .drainDelay()
                .toMillis();
        long elapsedMs = 0;
        for (Step step : Step.values()) {
            long timeoutMs = step.timeoutMs(elapsedMs, drainMs);
            assertTrue(timeoutMs > (step == Step.SERVICES ? drainMs : 0), step + " has no time");
            elapsedMs += timeoutMs;
        }
        assertTrue(elapsedMs < 10_000, elapsedMs + " ms");
    }
}
