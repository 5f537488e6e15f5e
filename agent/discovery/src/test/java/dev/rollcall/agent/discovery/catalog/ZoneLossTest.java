package dev.rollcall.agent.discovery.catalog;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

/** Loses the zone a. Each instance has its agent in its own zone, unless a test says otherwise. */
class ZoneLossTest {
    private static final ZoneLoss LOSS = new ZoneLoss(Set.of("a"), Set.of("agent-a"));
    private static final Split WITHDRAWN = new Split(Map.of("canary", 0));

    private final Map<String, ServiceView> copies = new HashMap<>();
    private Failover rule = Failover.OFF;
    private Split split = Split.NONE;
    private int ids;

    @Test
    void reportsOnlyListsThatChangeOrAreEmpty() {
        ServiceInstance critical = in("b").toBuilder().status(Status.CRITICAL).build();
        assertEquals("", effects(in("b"), in("")));
        assertEquals("web LOCAL []", effects(in("a"), in("b")));
        assertEquals("web NOTHING_LEFT []", effects(in("a"), critical));
        assertEquals("web NOTHING_LEFT []", effects(critical));
    }

    @Test
    void subsetFailsOverByItsOwnCountToAZoneOfTheSameName() {
        failOver(Evidence.NONE, Split.NONE, in("a", "primary"));
        assertEquals("web LOCAL []; web?tag=primary FAILS_OVER [west]", effects(in("a", "primary"), in("b")));
    }

    @Test
    void withdrawnPartOfEitherSiteIsOnlyALastResort() {
        split = WITHDRAWN;
        assertEquals("web LAST_RESORT []", effects(in("a"), in("b", "canary")));
        assertEquals("web?tag=canary LOCAL []", effects(in("b"), in("a", "canary"), in("b", "canary")));
        failOver(Evidence.NONE, Split.NONE, in("w"));
        assertEquals("web FAILS_OVER [west]", effects(in("a"), in("b", "canary")));
        split = Split.NONE;
        failOver(Evidence.NONE, WITHDRAWN, in("w", "canary"));
        assertEquals("web LAST_RESORT [west]", effects(in("a")));
    }

    @Test
    void keptInstancesAreOnlyALastResort() {
        ServiceInstance critical = in("b").withStatus(Status.CRITICAL);
        ServiceInstance open = critical.withLiveness(Liveness.NONE.withPortOpen(true));
        ServiceView web = ServiceView.of("web", 1, List.of(in("a"), open), ServiceRules.NONE.withProtectBelow(50, ""));
        assertEquals(
                new ZoneLoss.Result(ZoneLoss.Outcome.LAST_RESORT, 1, List.of()),
                LOSS.effects(web, rule, copies).get(0).expected());
    }

    @Test
    void uncertainEndpointsGiveAWorstCase() {
        ServiceInstance suspect = in("b").toBuilder().status(Status.SUSPECT).build();
        assertEquals("web LOCAL [] or NOTHING_LEFT [NO_ZONE]", effects(in("")));
        assertEquals("web LOCAL [] or NOTHING_LEFT [SUSPECT]", effects(in("a"), suspect));
        assertEquals(
                "web LOCAL [] or NOTHING_LEFT [AGENT_LOST]",
                effects(in("a").toBuilder().zone("b").build()));
        failOver(new Evidence(Evidence.Reason.LINK_LOST, Evidence.Finding.REACHED), Split.NONE, in("w"));
        assertEquals("web FAILS_OVER [west] or NOTHING_LEFT [LINK_LOST]", effects(in("a")));
    }

    private ServiceInstance in(String zone, String... tags) {
        ids++;
        return ServiceInstance.builder("web", "i" + ids, new AgentIdentity("agent-" + zone, 1))
                .address("127.0.0.1", ids)
                .zone(zone)
                .tags(List.of(tags))
                .build();
    }

    private void failOver(Evidence evidence, Split ofWest, ServiceInstance instance) {
        rule = new Failover(List.of("west"), 1, Duration.ZERO, List.of("primary"));
        ServiceInstance doubted = instance.withEvidence(evidence);
        copies.put("west", view(ofWest, SiteCopy.decode("west", "", doubted)));
    }

    private static ServiceView view(Split split, ServiceInstance... instances) {
        return ServiceView.of("web", 1, List.of(instances), ServiceRules.NONE.withSplit(split, ""));
    }

    private String effects(ServiceInstance... instances) {
        return LOSS.effects(view(split, instances), rule, copies).stream()
                .map(one -> one.target() + " " + one.expected().outcome() + " "
                        + one.expected().sites()
                        + (one.risks().isEmpty() ? "" : " or " + one.worst().outcome() + " " + one.risks()))
                .collect(Collectors.joining("; "));
    }
}
