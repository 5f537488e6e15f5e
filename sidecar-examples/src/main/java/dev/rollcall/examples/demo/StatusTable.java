package dev.rollcall.examples.demo;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The live status table: members, instances and gateway counters, as reported by agents and gateways. */
record StatusTable(DemoCluster cast, DemoHttpClient api) {
    /** Returns the current table. */
    List<String> lines() {
        List<String> lines = new ArrayList<>();
        lines.add("");
        lines.add(row("AGENT", "ROLE", "TERM", "", "ADDRESS"));
        addAgents(lines);
        lines.add("");
        lines.add(row("INSTANCE", "STATUS", "TTL LEFT", "RESPONSES", "FAILED"));
        JsonObject off = api.getObject(cast.withoutRetries.port, "/_stats");
        JsonObject on = api.getObject(cast.withRetries.port, "/_stats");
        addInstances(lines, Stream.of(off, on).filter(Objects::nonNull).toList());
        lines.add("");
        lines.add(gateway("retries off", off));
        lines.add(gateway("retries on", on));
        return lines;
    }

    private void addAgents(List<String> lines) {
        Map<String, DemoHttpClient.Member> members = new HashMap<>();
        for (Sidecar voter : cast.voters) {
            if (members.isEmpty() && voter.isAgentRunning()) {
                api.members(voter.clientPort()).forEach(member -> members.put(member.name(), member));
            }
        }
        for (Sidecar sidecar : cast.all()) {
            DemoHttpClient.Member member = members.get(sidecar.agentName());
            String role = sidecar.isVoter() ? "voter" : "client";
            String term = "-";
            if (!sidecar.isAgentRunning()) {
                role += sidecar.isAgentPaused() ? ", paused" : ", down";
            } else if (member != null) {
                role = member.leader() ? "leader" : role;
                term = member.term() == null ? "-" : "" + member.term();
            }
            lines.add(row(sidecar.agentName(), role, term, "", sidecar.clientAddress()));
        }
    }

    private void addInstances(List<String> lines, List<JsonObject> stats) {
        Map<String, DemoHttpClient.Registration> registrations = null;
        for (Sidecar sidecar : cast.all()) {
            if (registrations == null && sidecar.isAgentRunning()) {
                registrations = api.registrations(sidecar.clientPort());
            }
        }
        for (Sidecar sidecar : cast.all()) {
            DemoHttpClient.Registration registration =
                    registrations == null ? null : registrations.get(sidecar.instance());
            Double left = sidecar.isAgentRunning() ? api.ttlRemainingSeconds(sidecar.clientPort()) : null;
            lines.add(row(
                    sidecar.instance(),
                    registration == null ? "-" : registration.status(),
                    left == null ? "-" : String.format(Locale.ROOT, "%.0f s", left),
                    "" + count(stats, sidecar, "answered"),
                    "" + (count(stats, sidecar, "unreachable") + count(stats, sidecar, "broken"))));
        }
    }

    private static long count(List<JsonObject> stats, Sidecar sidecar, String what) {
        String name = sidecar.service() + "/" + sidecar.instance();
        return stats.stream()
                .map(gateway -> gateway.getJsonObject("instances").getJsonObject(name))
                .mapToLong(counts -> counts == null ? 0 : counts.getLong(what))
                .sum();
    }

    private static String gateway(String name, @Nullable JsonObject stats) {
        return stats == null
                ? "gateway, " + name + ": no response"
                : String.format(
                        Locale.ROOT,
                        "gateway, %-12s %8d requests, %d failed, %d retries",
                        name + ":",
                        stats.getLong("requests"),
                        stats.getLong("problems"),
                        stats.getLong("retried"));
    }

    private static String row(String first, String second, String third, String fourth, String fifth) {
        return String.format(Locale.ROOT, "%-12s %-14s %-9s %9s  %s", first, second, third, fourth, fifth);
    }
}
