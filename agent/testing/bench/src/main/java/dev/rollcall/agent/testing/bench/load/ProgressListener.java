package dev.rollcall.agent.testing.bench.load;

/** Receives the progress of a load, several times a second. */
public interface ProgressListener {
    ProgressListener NONE = (done, total) -> {};

    void update(long done, long total);
}
