package dev.rollcall.agent.testing.bench;

import dev.rollcall.agent.testing.bench.load.ConnectionPool;
import dev.rollcall.agent.testing.bench.load.LeaseExpiryLoad;
import dev.rollcall.agent.testing.bench.load.LoadOptions;
import dev.rollcall.agent.testing.bench.load.LoadResult;
import dev.rollcall.agent.testing.bench.load.ProgressBar;
import io.vertx.core.json.JsonObject;
import picocli.CommandLine.Command;

@Command(
        name = "lease-expiry",
        description =
                "Grants --total leases with one key each that expire in the same second, and measures the time until"
                        + " all keys are deleted, and puts at a fixed rate in that time.",
        footer = {"", "Example: rollcall bench lease-expiry --total 100000 --rate 200"})
final class LeaseExpiryCommand extends LoadCommand {
    private static final double NANOS_PER_S = 1e9;
    private static final long MAX_LEASES = 1_000_000;

    LeaseExpiryCommand() {
        clients = 32;
        keySpace = 1_000;
        rate = 200;
    }

    @Override
    void validate() {
        refuseIf(total < 1 || total > MAX_LEASES, "--total: 1 to " + MAX_LEASES + " leases expected, not " + total);
        refuseIf(rate == 0, "--rate: more than 0 expected");
    }

    @Override
    LoadResult run(ConnectionPool pool, LoadOptions options) throws InterruptedException {
        LeaseExpiryLoad.Result result = new LeaseExpiryLoad(pool, options).run(ProgressBar.of(err(), "leases"));
        LoadResult puts = result.puts();
        double seconds = result.expiryNanos() / NANOS_PER_S;
        if (json()) {
            out().println(new JsonObject()
                    .put("load", name())
                    .put("leases", result.leases())
                    .put("goneSeconds", seconds)
                    .put("expiredPerSecond", result.leases() / seconds)
                    .put("puts", puts.operations())
                    .put("putMeanMs", puts.meanMs())
                    .put("putP50Ms", puts.percentileMs(50))
                    .put("putP99Ms", puts.percentileMs(99))
                    .put("putP999Ms", puts.percentileMs(99.9))
                    .put("putMaxMs", puts.maxMs())
                    .put("failed", puts.failed())
                    .put("errors", errorCounts(puts))
                    .encode());
        } else {
            println(
                    "leases      %,d, all expired %.2f s after the first was due, %,.0f/s",
                    result.leases(), seconds, result.leases() / seconds);
            println("puts        %,d meanwhile; latency ms: %s", puts.operations(), latency(puts));
            println("errors      %s", errors(puts));
        }
        return puts;
    }
}
