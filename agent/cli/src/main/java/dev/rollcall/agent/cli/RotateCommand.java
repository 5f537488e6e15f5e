package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.IdentityChecks;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.platform.pacing.Crowd;
import dev.rollcall.storage.api.DescribeRequest;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.RotateRequest;
import dev.rollcall.storage.api.RotateResponse;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "rotate",
        description = {
            "Replaces the authority of the cluster. All agents get new certificates, without a restart.",
            "The old authority signs the new one, so agents that are missing can return later, and other programs keep working."
        },
        footer = {"", "Example: rollcall certs rotate"})
final class RotateCommand extends RemoteCommand implements Runnable {
    private static final long POLL_MS = 500;

    /** Agents ask every 10 s, and thousands of them less often. */
    private static final long MIN_WAIT_MS = 15_000;

    private static final int NAMED = 50;

    @Option(
            names = "--wait",
            paramLabel = "TIME",
            description = "how long to wait for the agents (default: 15s, more for hundreds)")
    private @Nullable Duration wait;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "life of the certificates from now on (default: unchanged)")
    private @Nullable Duration ttl;

    @Override
    public void run() {
        refuseIf(ttl != null && ttl.toSeconds() < 1, "--ttl must be at least 5s");
        RotateRequest.Builder request =
                RotateRequest.newBuilder().setCertificateSeconds(ttl == null ? 0 : ttl.toSeconds());
        DescribeResponse cluster;
        try (BlockingEtcdClient calls = etcdClient()) {
            cluster = describe(calls);
            List<String> lockedOut = IdentityChecks.lockedOutByNextRotation(cluster);
            if (!lockedOut.isEmpty()
                    && cluster.getAuthoritiesList().stream()
                                    .filter(each -> !each.getRetired())
                                    .count()
                            == 1) {
                report("these have missed so many rotations that they need a new invitation: " + names(lockedOut));
            }
            calls.call(EtcdMethod.ROTATE, request.build(), RotateResponse.parser());
            long waitMs =
                    wait == null ? MIN_WAIT_MS + new Crowd(cluster.getEnrollmentsCount()).routineMs() : wait.toMillis();
            long deadline = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(waitMs);
            for (cluster = describe(calls);
                    !missing(cluster).isEmpty() && System.nanoTime() - deadline < 0;
                    cluster = describe(calls)) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
            }
            calls.call(EtcdMethod.ROTATE, request.setFinish(true).build(), RotateResponse.parser());
        }
        refreshLogin();
        List<String> missing = missing(cluster);
        printResult(
                JsonObject.of("authority", current(cluster), "missing", missing),
                "authority " + current(cluster) + " has replaced the old one\n"
                        + (missing.isEmpty()
                                ? "all agents have its certificates"
                                : "missing, and renewed when they return: " + names(missing))
                        + "\ngive other programs the result of 'rollcall certs ca', so that they stop trusting the old one");
    }

    private static DescribeResponse describe(BlockingEtcdClient calls) {
        return calls.call(EtcdMethod.DESCRIBE, DescribeRequest.getDefaultInstance(), DescribeResponse.parser());
    }

    private static int current(DescribeResponse cluster) {
        return cluster.getAuthorities(cluster.getAuthoritiesCount() - 1).getNumber();
    }

    private static List<String> missing(DescribeResponse cluster) {
        return cluster.getEnrollmentsList().stream()
                .filter(each -> IdentityRows.isHost(each) && each.getHolding().getAuthority() != current(cluster))
                .map(Enrollment::getName)
                .sorted()
                .toList();
    }

    private static String names(List<String> all) {
        return String.join(", ", all.subList(0, Math.min(NAMED, all.size())))
                + (all.size() > NAMED ? " and " + (all.size() - NAMED) + " more" : "");
    }
}
