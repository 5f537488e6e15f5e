package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * What the loss of some zones does to the services.
 *
 * @param response of {@code /v1/forecast}
 */
public record ServiceForecast(JsonReader response) {
    static final String CHECK = "services";
    private static final int MAX_NAMED = 10;

    /** An affected service or subset. */
    public record Row(JsonReader json) {
        public String target() {
            return (json.has("tag") ? json.text("tag") + "." : "") + json.text("service");
        }

        public int endpointsNow() {
            return json.number("endpoints");
        }

        public int endpointsAfter() {
            return json.child("expected").number("endpoints");
        }

        public String describe() {
            String worst = json.has("worst")
                    ? "; at worst " + describe(json.child("worst")) + ", because "
                            + String.join(" and ", json.texts("risks"))
                    : "";
            return describe(json.child("expected")) + worst + (isDecisive() ? "" : " (only a part of the split)");
        }

        private static String describe(JsonReader result) {
            String sites = String.join(", ", result.texts("failedOverTo"));
            return switch (result.text("outcome")) {
                case "local" -> "stays at this site";
                case "fails-over" -> "fails over to " + sites;
                case "last-resort" -> "only a last resort" + (sites.isEmpty() ? "" : ", with " + sites);
                case "nothing-left" -> "nothing left";
                default -> result.text("outcome");
            };
        }

        /** The other parts of a split take over the share of one without endpoints. */
        private boolean isDecisive() {
            return !json.flag("splitOnly");
        }

        private String outcome(String which) {
            return json.child(which).text("outcome");
        }

        private boolean isServed(String which) {
            return List.of("local", "fails-over").contains(outcome(which));
        }
    }

    /** Asks the agents in turn, until one has examined all services. */
    static ServiceForecast read(AgentApi api, List<StoreEndpoint> agents, Set<String> lostZones) {
        String query = lostZones.stream().map(HttpCall::escape).collect(Collectors.joining("&lost=", "?lost=", ""));
        List<ServiceForecast> partial = new ArrayList<>();
        List<String> failures = new ArrayList<>();
        for (StoreEndpoint agent : agents) {
            try {
                HttpResult result = api.get(agent, "/v1/forecast" + query);
                JsonReader body = result.json();
                if (!result.ok() || !body.has("gaps")) {
                    failures.add(agent + (result.ok() ? " is no agent of Rollcall" : ": " + result.reason()));
                } else if (body.texts("gaps").isEmpty()) {
                    return new ServiceForecast(body);
                } else {
                    partial.add(new ServiceForecast(body));
                }
            } catch (IOException e) {
                failures.add(agent + ": " + e.getMessage());
            }
        }
        JsonObject none = JsonObject.of("gaps", JsonArray.of(String.join("; ", failures)));
        return partial.isEmpty() ? new ServiceForecast(new JsonReader(none)) : partial.get(0);
    }

    List<Row> rows() {
        return response.children("services").stream().map(Row::new).toList();
    }

    /** Returns why services may be missing. */
    List<Finding> gaps() {
        String action = "name a current agent in --endpoints; with authentication, give a user that reads all services";
        return response.texts("gaps").stream()
                .map(gap -> new Finding("the forecast is incomplete: " + gap, action))
                .toList();
    }

    CheckOutcome check() {
        List<Finding> findings = new ArrayList<>(gaps());
        String spread = "run instances in another zone, or name another site with rollcall failover";
        names(row -> !row.isServed("expected") && row.endpointsAfter() == 0)
                .ifPresent(names -> findings.add(new Finding(names + " would have nothing left", spread)));
        names(row -> !row.isServed("expected") && row.endpointsAfter() > 0)
                .ifPresent(names -> findings.add(new Finding(
                        names + " would use instances at 0 % or unreachable ones, or critical ones by their rule",
                        spread)));
        names(row -> row.isServed("expected") && row.json.has("worst") && !row.isServed("worst"))
                .ifPresent(names -> findings.add(new Finding(
                        names + " may lose all regular endpoints",
                        "give each instance a zone and an agent in that zone, and repair lost links")));
        String failovers = names(row -> row.outcome("expected").equals("fails-over"))
                .map(names -> "; " + names + " would fail over")
                .orElse("");
        return CheckOutcome.of(
                CHECK, response.number("examined") + " examined, all keep endpoints" + failovers, findings);
    }

    private Optional<String> names(Predicate<Row> which) {
        List<String> all = rows().stream()
                .filter(Row::isDecisive)
                .filter(which)
                .map(Row::target)
                .toList();
        Stream<String> more = all.size() > MAX_NAMED ? Stream.of((all.size() - MAX_NAMED) + " more") : Stream.empty();
        return all.isEmpty()
                ? Optional.empty()
                : Optional.of(Diagnosis.names(Stream.concat(all.stream().limit(MAX_NAMED), more)));
    }
}
