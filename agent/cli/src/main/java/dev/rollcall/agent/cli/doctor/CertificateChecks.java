package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.registry.model.AgentTrust;
import dev.rollcall.registry.model.JsonReader;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Checks the certificates of all ports, and those with which agents connect to members. */
final class CertificateChecks {
    /** A certificate expires soon if less than this, and less than a third of its lifetime, is left. */
    private static final Duration WARNING = Duration.ofDays(30);

    private static final int NAMED = 20;

    private record Problem(String text, String action) {}

    private CertificateChecks() {}

    static CheckOutcome certificates(ClusterReport report) {
        Map<Problem, List<String>> problems = new TreeMap<>(Comparator.comparing(Problem::text));
        Instant firstEnd = Instant.MAX;
        for (Map.Entry<String, PortState> port : report.ports().entrySet()) {
            X509Certificate certificate = port.getValue().certificate();
            if (certificate != null) {
                Instant end = certificate.getNotAfter().toInstant();
                firstEnd = end.isBefore(firstEnd) ? end : firstEnd;
                add(problems, problem(certificate, report.time()), port.getKey());
            }
        }
        // The agents also have certificates for connections, which they do not show to clients.
        report.agents().forEach((name, agent) -> {
            Map<String, Double> days = agent.metrics().byLabel("rollcall_certificate_expiry_days", "use");
            agent.metrics().byLabel("rollcall_certificate_expires_soon", "use").forEach((use, soon) -> {
                if (soon > 0) {
                    Instant end = report.time().plusSeconds(Math.round(days.getOrDefault(use, 0.0) * 86_400));
                    add(problems, expiry(end, report.time()), name + " (" + use + ")");
                }
            });
        });
        // Client agents are not asked, but their records tell.
        for (JsonReader agent : report.running(true)) {
            Instant end = AgentTrust.of(agent).expiring();
            if (end != null) {
                add(problems, expiry(end, report.time()), agent.text("id"));
            }
        }
        List<Finding> findings = new ArrayList<>(LockoutChecks.lockouts(report));
        problems.forEach((problem, places) ->
                findings.add(new Finding("certificate " + problem.text() + ": " + some(places), problem.action())));
        String summary = firstEnd.equals(Instant.MAX) ? "TLS is not used" : "valid until " + day(firstEnd);
        return CheckOutcome.of("certificates", summary, findings);
    }

    private static String some(List<String> places) {
        Stream<String> more = Stream.of((places.size() - NAMED) + " more").filter(text -> places.size() > NAMED);
        return Diagnosis.names(Stream.concat(places.stream().limit(NAMED), more));
    }

    private static void add(Map<Problem, List<String>> problems, @Nullable Problem problem, String place) {
        if (problem != null) {
            problems.computeIfAbsent(problem, key -> new ArrayList<>()).add(place);
        }
    }

    /** Returns what is wrong with a certificate; null if nothing is. */
    private static @Nullable Problem problem(X509Certificate certificate, Instant now) {
        Instant begin = certificate.getNotBefore().toInstant();
        Instant end = certificate.getNotAfter().toInstant();
        if (begin.isAfter(now)) {
            String action = "check the clock of this machine and of the one that issued it";
            return new Problem("not valid before " + begin.truncatedTo(ChronoUnit.SECONDS), action);
        }
        Duration left = Duration.between(now, end);
        boolean soon = left.compareTo(WARNING) < 0
                && left.compareTo(Duration.between(begin, end).dividedBy(3)) < 0;
        return soon ? expiry(end, now) : null;
    }

    private static Problem expiry(Instant end, Instant now) {
        return new Problem(
                (end.isAfter(now) ? "expires on " : "expired on ") + day(end),
                "issue new ones, with 'rollcall certs init' where ca.key is, and copy them to the agents, which need no restart."
                        + " After --init, an agent renews its own: see in its log why it reaches no voter");
    }

    private static String day(Instant time) {
        return time.toString().substring(0, 10);
    }
}
