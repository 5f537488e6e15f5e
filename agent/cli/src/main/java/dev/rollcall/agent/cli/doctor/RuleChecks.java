package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.http.HttpCall;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.registry.model.JsonReader;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Finds rules of services that cannot take effect, for {@code doctor} and for the commands that set them. */
public final class RuleChecks {
    /** Lists the services that have rules, with or without instances. */
    public static final String ALL_RULES = "/v1/services?rules=true";

    /** The field in which {@link #collect} leaves its results. */
    private static final String PROBLEMS = "problems";

    private RuleChecks() {}

    /**
     * @param rule an element of {@code failovers} in {@code /v1/sites}; without a service for the default rule
     * @param get returns the response of a path; an empty object if there is none
     */
    public static List<String> ofFailover(JsonReader rule, Function<String, JsonReader> get) {
        String service = rule.text("service");
        if (rule.flag("default")) {
            return List.of();
        }
        String subject = service.isEmpty() ? "the default rule of failover" : "the rule of failover for " + service;
        String list = service.isEmpty() ? "services" : "instances";
        String path = service.isEmpty() ? "/v1/services?site=" : "/v1/services/" + service + "?all=true&site=";
        Predicate<String> findsNone = query -> {
            JsonReader found = get.apply(path + query);
            return found.has(list)
                    && !found.flag("incomplete")
                    && found.children(list).isEmpty();
        };
        List<String> problems = new ArrayList<>();
        List<String> sites = rule.child("failover").texts("to");
        sites.stream()
                .filter(findsNone)
                .forEach(site -> problems.add(subject + " finds no instance at " + site
                        + ": start one there, or check the --services of the link"));
        for (String tag : rule.child("failover").texts("tags")) {
            if (sites.stream().allMatch(site -> findsNone.test(site + "&tag=" + HttpCall.escape(tag)))) {
                problems.add(subject + " finds no instance with the tag " + tag + " at " + String.join(", ", sites)
                        + ": check the spelling");
            }
        }
        return problems;
    }

    /** Adds the problems of all rules to the response of {@code /v1/sites}. */
    static JsonReader collect(JsonReader sites, List<JsonReader> services, Function<String, JsonReader> get) {
        List<String> problems = new ArrayList<>(
                ofFailover(new JsonReader(JsonObject.of("failover", sites.object("defaultFailover"))), get));
        sites.children("failovers").forEach(rule -> problems.addAll(ofFailover(rule, get)));
        for (JsonReader service : services) {
            if (service.has("split")) {
                get.apply("/v1/services/" + service.text("name") + "/split")
                        .texts("warnings")
                        .forEach(warning -> problems.add(RegisteredNames.ofSummary(service) + ": " + warning));
            }
        }
        for (JsonReader service : get.apply(ALL_RULES).children("services")) {
            List<String> rules = Stream.of("split", "protectBelow", "rulesProblem")
                    .filter(service::has)
                    .map(rule -> rule + " " + Json.encode(service.source().getValue(rule)))
                    .toList();
            if (!rules.isEmpty() && service.number("instances", 1) == 0) {
                problems.add(service.text("name") + " has no instances, and its next ones get these rules: "
                        + String.join(", ", rules));
            }
        }
        return new JsonReader(sites.source().copy().put(PROBLEMS, new JsonArray(problems)));
    }

    static Optional<CheckOutcome> rules(ClusterReport report) {
        List<CheckOutcome.Finding> findings = report.sites().texts(PROBLEMS).stream()
                .map(problem -> new CheckOutcome.Finding(
                        problem,
                        "'rollcall split', 'rollcall failover' and 'rollcall protect' show and change the rules"))
                .toList();
        return findings.isEmpty() ? Optional.empty() : Optional.of(CheckOutcome.of("rules", "", findings));
    }
}
