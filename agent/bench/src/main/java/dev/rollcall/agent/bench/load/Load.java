package dev.rollcall.agent.bench.load;

/** A workload that the load generator can run. */
public interface Load {
    /** Creates what the load needs on the server. */
    Prepared prepare(ConnectionPool connections, LoadOptions options) throws InterruptedException;

    /** A load that can start at once. */
    interface Prepared extends AutoCloseable {
        /** Runs the load, once. */
        LoadResult run(ProgressListener progress) throws InterruptedException;

        /** Removes leases and watches. Keys stay, as the next load may read them. */
        @Override
        default void close() {}
    }
}
