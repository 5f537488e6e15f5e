package dev.rollcall.registry.core.checks;

/** Delivers the results of one health check until it is stopped. Confined to its loop. */
sealed interface ResultSource permits ProbeSchedule, ReportTimer, ResultSource.None {
    void start();

    void stop();

    /** The source of a check whose status nothing can change. */
    record None() implements ResultSource {
        @Override
        public void start() {}

        @Override
        public void stop() {}
    }
}
