package dev.rollcall.agent.testing.bench.compare;

/** Measures one or more rows of the comparison. */
interface Benchmark {
    /** Adds its rows to the context before it starts any server, so that each row can show a failure. */
    void run(BenchmarkContext context) throws InterruptedException;
}
