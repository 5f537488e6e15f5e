package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.TrustRules;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Checks the authorities and the enrolled keys of a cluster that {@code --init} has founded. */
public final class IdentityChecks {
    /** Two processes with one key notice each other within this time, also among thousands of agents. */
    private static final long COPY_MS = TimeUnit.MINUTES.toMillis(3);

    private static final int NAMED = 20;

    private IdentityChecks() {}

    /** Whether a second process uses the key of a host. */
    public static boolean isCopied(Enrollment host, long nowMs) {
        return host.getCopyMs() != 0 && nowMs - host.getCopyMs() < COPY_MS;
    }

    /** The result for a command without the key of an operator. */
    public static CheckOutcome unexamined() {
        return CheckOutcome.skipped("identities", "only an operator can examine them: see 'rollcall login'");
    }

    public static CheckOutcome identities(DescribeResponse cluster) {
        List<Finding> findings = new ArrayList<>();
        cluster.getEnrollmentsList().stream()
                .filter(host -> isCopied(host, cluster.getNowMs()))
                .limit(NAMED)
                .forEach(host -> findings.add(new Finding(
                        "two processes have the key of " + host.getName() + ", at "
                                + host.getHolding().getAddress() + " and " + host.getCopyAddress(),
                        "if one data directory is a copy, delete it and join with an invitation of its own; if it is stolen, run 'rollcall revoke "
                                + host.getName() + "'")));
        if (cluster.getAuthoritiesList().stream()
                        .filter(each -> !each.getRetired())
                        .count()
                > 1) {
            findings.add(new Finding(
                    "a rotation has begun, and the old authority is still trusted",
                    "finish it with 'rollcall certs rotate'"));
        }
        List<String> behind = lockedOutByNextRotation(cluster);
        if (!behind.isEmpty()) {
            findings.add(new Finding(
                    "so many rotations have passed that the next one locks out "
                            + Diagnosis.names(behind.stream().limit(NAMED)),
                    "start their agents or use their logins before that, or revoke them"));
        }
        int current = cluster.getAuthorities(cluster.getAuthoritiesCount() - 1).getNumber();
        return CheckOutcome.of(
                "identities", cluster.getEnrollmentsCount() + " enrolled, authority " + current, findings);
    }

    /** Returns the holders that know none of the authorities which stay in the chain of a voter. */
    public static List<String> lockedOutByNextRotation(DescribeResponse cluster) {
        int next = cluster.getAuthorities(cluster.getAuthoritiesCount() - 1).getNumber() + 1;
        return cluster.getEnrollmentsList().stream()
                .filter(each -> each.getHolding().getAuthority() <= next - TrustRules.KEPT_AUTHORITIES)
                .map(Enrollment::getName)
                .sorted()
                .toList();
    }
}
