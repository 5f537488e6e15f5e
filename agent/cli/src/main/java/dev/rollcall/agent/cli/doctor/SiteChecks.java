package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.cli.http.LinkProblems;
import dev.rollcall.registry.model.JsonReader;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/** Checks the links to other sites and the rules of failover. A cluster without either has no such checks. */
final class SiteChecks {
    private SiteChecks() {}

    static Optional<CheckOutcome> links(ClusterReport report) {
        List<String> states = new ArrayList<>();
        List<Finding> findings = new ArrayList<>();
        for (JsonReader link : report.sites().children("links")) {
            String site = link.text("name");
            String state = site + " is " + link.text("state") + " (lag " + link.longNumber("lagSeconds") + "s)";
            states.add(state);
            if (isBroken(link)) {
                String copies = link.text("state").equals("lost") ? "may be outdated" : "are missing";
                String cause = link.text("problem").isEmpty() ? "" : ": " + link.text("problem");
                findings.add(new Finding(
                        "the link to " + state + ", so its instances " + copies + cause,
                        "check that site and the route from the voters; 'rollcall site add " + site
                                + "' replaces the link, and 'rollcall site remove " + site + "' ends it"));
            }
        }
        return Optional.of(CheckOutcome.of("links", String.join(", ", states), findings))
                .filter(check -> !states.isEmpty());
    }

    private static boolean isBroken(JsonReader link) {
        return List.of("lost", "expired").contains(link.text("state"))
                || !link.text("problem").isEmpty();
    }

    static Optional<CheckOutcome> sites(ClusterReport report) {
        List<Finding> findings = new ArrayList<>();
        Map<String, List<String>> active = new TreeMap<>();
        Map<String, List<String>> ruled = new TreeMap<>();
        addTo(ruled, report.sites().child("defaultFailover").texts("to"), "all services");
        for (JsonReader service : report.sites().children("failovers")) {
            addTo(active, service.texts("failedOverTo"), service.text("service"));
            if (!service.flag("default")) {
                addTo(ruled, service.child("failover").texts("to"), service.text("service"));
            }
        }
        active.forEach((site, services) -> findings.add(new Finding(
                FleetChecks.some(services) + (services.size() == 1 ? " fails" : " fail") + " over to " + site,
                "'rollcall failover' counts the local endpoints, and 'rollcall history' shows why they left")));
        for (JsonReader link : report.sites().children("links")) {
            ruled.remove(link.text("name"));
            if (!isBroken(link)) {
                LinkProblems.of(link.text("name"), link)
                        .forEach(problem -> findings.add(new Finding(problem, "see 'rollcall site list'")));
            }
        }
        ruled.forEach((site, services) -> findings.add(new Finding(
                "the rule of failover for " + FleetChecks.some(services) + " names " + site + ", which has no link",
                "run 'rollcall site add " + site + "', or change the rule with 'rollcall failover'")));
        return findings.isEmpty() ? Optional.empty() : Optional.of(CheckOutcome.of("sites", "", findings));
    }

    private static void addTo(Map<String, List<String>> bySite, List<String> sites, String service) {
        sites.forEach(
                site -> bySite.computeIfAbsent(site, first -> new ArrayList<>()).add(service));
    }
}
