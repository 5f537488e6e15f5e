package dev.rollcall.registry.check;

/** Delivers the results of one health check until it is stopped. Confined to its loop. */
sealed interface ResultSource permits ProbeSchedule, ReportTimer {
    void start();

    void stop();
}
