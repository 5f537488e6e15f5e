package dev.rollcall.agent.testing.bench.load;

/** A workload that the load generator can run. */
public interface Load {
    /**
     * Runs the load. Its leases and watches are created before the measurement, and removed after it. Keys stay, as the
     * next load may read them.
     */
    LoadResult run(ConnectionPool connections, LoadOptions options, ProgressListener progress)
            throws InterruptedException;
}
