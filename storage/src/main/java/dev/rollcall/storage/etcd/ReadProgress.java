package dev.rollcall.storage.etcd;

import java.io.IOException;

/** Receives the progress of the steps that read a snapshot. */
@FunctionalInterface
public interface ReadProgress {
    ReadProgress NONE = (step, done, total) -> {};

    /**
     * Called often, by the thread that reads.
     *
     * @param step what is being done, such as {@code checking the hash}
     * @throws IOException to abort the step
     */
    void report(String step, long done, long total) throws IOException;
}
