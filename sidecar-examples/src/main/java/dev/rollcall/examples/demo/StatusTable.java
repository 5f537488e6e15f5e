package dev.rollcall.examples.demo;

import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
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
        JsonObject statsWithoutRetries = stats(cast.gatewayWithoutRetries());
        JsonObject statsWithRetries = stats(cast.gatewayWithRetries());
        addInstances(lines, statsWithoutRetries, statsWithRetries);
        lines.add("");
        lines.add(gateway("retries off", statsWithoutRetries));
        lines.add(gateway("retries on", statsWithRetries));
        return lines;
    }

    private void addAgents(List<String> lines) {
        List<DemoHttpClient.Member> members = List.of();
        for (Sidecar voter : cast.voters()) {
            List<DemoHttpClient.Member> seen = voter.isAgentRunning() ? api.members(voter.clientPort()) : null;
            if (seen != null) {
                members = seen;
                break;
            }
        }
        for (Sidecar sidecar : cast.all()) {
            DemoHttpClient.Member member = members.stream()
                    .filter(m -> m.name().equals(sidecar.agentName()))
                    .findFirst()
                    .orElse(null);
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

    private void addInstances(
            List<String> lines, @Nullable JsonObject statsWithoutRetries, @Nullable JsonObject statsWithRetries) {
        Map<String, DemoHttpClient.Registration> registrations = null;
        for (Sidecar sidecar : cast.all()) {
            if (registrations == null && sidecar.isAgentRunning()) {
                registrations = api.registrations(sidecar.clientPort(), DemoCluster.SERVICES);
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
                    ""
                            + (count(statsWithoutRetries, sidecar, "answered")
                                    + count(statsWithRetries, sidecar, "answered")),
                    ""
                            + (count(statsWithoutRetries, sidecar, "unreachable")
                                    + count(statsWithoutRetries, sidecar, "broken")
                                    + count(statsWithRetries, sidecar, "unreachable")
                                    + count(statsWithRetries, sidecar, "broken"))));
        }
    }

    private @Nullable JsonObject stats(int gatewayPort) {
        return api.getObject(gatewayPort, "/_stats");
    }

    private static long count(@Nullable JsonObject stats, Sidecar sidecar, String what) {
        if (stats == null) {
            return 0;
        }
        JsonObject counts =
                stats.getJsonObject("instances").getJsonObject(sidecar.service() + "/" + sidecar.instance());
        return counts == null ? 0 : counts.getLong(what);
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

    private static String row(String initialSidecars, String second, String third, String fourth, String fifth) {
        return String.format(Locale.ROOT, "%-12s %-14s %-9s %9s  %s", initialSidecars, second, third, fourth, fifth);
    }
}
