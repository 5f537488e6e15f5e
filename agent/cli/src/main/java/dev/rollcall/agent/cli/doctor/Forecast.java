package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The result of {@code rollcall doctor --if-lost}. Missing information is a problem wherever it could change the result.
 *
 * @param details for programs, by the name of the check
 */
public record Forecast(List<CheckOutcome> checks, List<ServiceForecast.Row> services, Map<String, JsonObject> details) {
    /** @param givenZones zones of voters by name, which replace the recorded ones */
    public static Forecast of(
            AgentApi api, List<StoreEndpoint> endpoints, List<String> lost, Map<String, String> givenZones) {
        Set<String> lostZones = ignoringCase(lost);
        Collector collector = new Collector(api);
        List<ListedMember> members = collector.members(endpoints);
        Map<String, String> voterZones = collector.zones(endpoints, members);
        voterZones.putAll(givenZones);
        List<StoreEndpoint> agents = Stream.concat(endpoints.stream(), Collector.responding(members.stream()).stream())
                .distinct()
                .toList();
        ServiceForecast services = ServiceForecast.read(api, agents, lostZones);

        Set<String> known = ignoringCase(services.response().texts("zones"));
        known.addAll(voterZones.values());
        if (known.isEmpty() && !services.gaps().isEmpty()) {
            return new Forecast(List.of(services.check()), services.rows(), Map.of());
        }
        List<Finding> mistakes = Stream.concat(unknownZones(lostZones, known), unknownVoters(givenZones, members))
                .toList();
        if (!mistakes.isEmpty()) {
            List<Finding> all =
                    Stream.concat(services.gaps().stream(), mistakes.stream()).toList();
            return new Forecast(List.of(CheckOutcome.of("zones", "", all)), List.of(), Map.of());
        }
        String summary = "assumes the loss of " + Diagnosis.names(lostZones.stream()) + "; known: "
                + Diagnosis.names(known.stream());
        QuorumForecast quorum = QuorumForecast.of(members, voterZones, lostZones);
        return new Forecast(
                List.of(CheckOutcome.of("zones", summary, List.of()), quorum.check(), services.check()),
                services.rows(),
                Map.of(
                        QuorumForecast.CHECK,
                        quorum.encode(),
                        ServiceForecast.CHECK,
                        services.response().source()));
    }

    private static Set<String> ignoringCase(List<String> zones) {
        Set<String> set = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
        set.addAll(zones);
        return set;
    }

    private static Stream<Finding> unknownZones(Set<String> lost, Set<String> known) {
        String action = known.isEmpty()
                ? "no zone is known at all; an agent gets its zone from --zone"
                : "check the spelling; known: " + Diagnosis.names(known.stream());
        return lost.stream()
                .filter(zone -> !known.contains(zone))
                .map(zone -> new Finding("no agent or instance is known in the zone '" + zone + "'", action));
    }

    private static Stream<Finding> unknownVoters(Map<String, String> givenZones, List<ListedMember> members) {
        return givenZones.keySet().stream()
                .filter(name -> members.stream().map(ListedMember::label).noneMatch(name::equals))
                .map(name ->
                        new Finding("--voter-zone names '" + name + "', which is no member", "see rollcall members"));
    }
}
