package dev.rollcall.registry.core.table.ranks;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.liveness.CorrectedList;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.Failover;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.Liveness;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.Split;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.Target;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The cases of {@link Ranks}. An instance is its id and its properties, separated by colons: a status, why it is unconfirmed, the result of a probe, {@code open}
 * for a critical one with an open port, {@code lost} for a lost link, or a tag. The rule fails over to west, then to north.
 */
class RanksTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                                  | rules              | here                       | west         | north   | list     | standby
            all pass                                | below=1            | a b                        | w            | n       | a b      | w
            only endpoints count                    | below=1            | a b:critical c:draining    | w            |         | a        | w
            no rule                                 |                    | a:critical                 | w            |         |          |
            none is left                            | below=1            | a:critical                 | w            | n       | w        | n
            too few are left                        | below=2            | a                          | w            | n       | a w      | n
            sites join until there are enough       | below=3            | a                          | w            | n       | a n w    |
            a site without endpoints is skipped     | below=1            | a:starting                 | w:critical   | n       | n        |
            a failed probe lowers the rank          |                    | a b:silent c:refused       |              |         | a        |
            a missing agent alone changes nothing   |                    | a b:agent_missing          |              |         | a b      |
            nor does a handover                     |                    | a b:handover:reached       |              |         | a b      |
            a failed probe is the second witness    |                    | a b:handover:refused c:agent_missing:silent | |     | a        |
            a suspect that responds keeps its share |                    | a b:suspect:reached        |              |         | a b      |
            not if every port seems open            |                    | a b:suspect:intercepted    |              |         | a        |
            or if its server is spared the probe    |                    | a b:suspect:spared         |              |         | a        |
            unless nothing else is left             |                    | a:suspect:intercepted b:refused |         |         | a        |
            a lease needs no such proof             |                    | a b:no_store:intercepted   |              |         | a b      |
            a lost link does                        | below=2            | a                          | w:lost:intercepted |   | a        |
            an address that has reopened is demoted |                    | a b:reopened               |              |         | a        |
            silent comes before refused             |                    | a:refused b:silent         |              |         | b        |
            probes never empty a list               |                    | a:refused b:refused        |              |         | a b      |
            the last resort holds back no failover  | below=1            | a:silent                   | w            |         | w        |
            this site is the first last resort      | below=1            | a:silent                   | w:silent     |         | a        |
            a better last resort wins               | below=1            | a:refused                  | w:silent     |         | w        |
            suspects hold back no failover          | below=1            | a:suspect                  | w            | n       | a w      | n
            a lost link comes last                  | below=1            | a:critical                 | w:lost:reached | n     | n        | w
            a lost link needs a probe               | below=2            | a                          | w:lost       |         | a        |
            unless nothing else is left             | below=1            | a:refused                  | w:lost       |         | w        |
            a part at 0 % comes after another site  | below=1 canary=0   | a:canary                   | w            |         | w        |
            and before a failed probe               | canary=0           | a:canary b:silent          |              |         | a        |
            and is no standby                       | below=1 canary=0   | a                          | w:canary     | n       | a        | n
            failing instances leave by default      |                    | a:open b:open              |              |         |          |
            the rule keeps them                     | protect=50         | a:open b:open              |              |         | a b      |
            beside those that pass                  | protect=50         | a b:open c:open            |              |         | a b c    |
            not at the share itself                 | protect=50         | a b:open                   |              |         | a        |
            not with a closed port                  | protect=50         | a:open b:critical          |              |         | a        |
            nor after a failed probe                | protect=50         | a:open b:open:refused      |              |         | a        |
            starting and drained ones never return  | protect=100        | a:open b:starting c:draining |            |         | a        |
            and do not count                        | protect=50         | a b:open c:starting d:draining |          |         | a        |
            a failover comes first                  | below=1 protect=50 | a:open b:open              | w            |         | w        |
            unless its rule is not met              | below=1 protect=50 | a b:open c:open            | w            |         | a b c    | w
            or the other site fails too             | below=1 protect=50 | a:open                     | w:open       |         | a        |
            kept ones come before a last resort     | below=1 protect=50 | a:open                     | w:silent     |         | a        |
            """)
    void lists(String name, String rules, String here, String west, String north, String list, String standby) {
        Map<String, Integer> settings = new HashMap<>();
        words(rules).forEach(word -> settings.put(word.split("=", 2)[0], Integer.parseInt(word.split("=", 2)[1])));
        int protect = Objects.requireNonNullElse(settings.remove("protect"), 0);
        Integer below = settings.remove("below");
        Failover rule =
                below == null ? Failover.OFF : new Failover(List.of("west", "north"), below, Duration.ZERO, List.of());
        ServiceRules remote = ServiceRules.NONE.withProtectBelow(protect, "");
        Map<String, CorrectedList> copies =
                Map.of("west", KeptInstances.in(list(west, "west", remote)), "north", list(north, "north", remote));

        Ranks.Result result =
                Ranks.of(list(here, "", remote.withSplit(new Split(settings), "")), rule, copies, Set.of());

        CorrectedList routed = result.failover().getOrDefault("", result.own());
        assertEquals(words(list).toList(), endpoints(routed));
        List<CorrectedList> usable =
                result.usableSites().stream().map(copies::get).toList();
        assertEquals(words(standby).toList(), endpoints(Ranks.standby(routed, usable, Target.of("web"))), "standby");
    }

    @ParameterizedTest
    @CsvSource({"w, a w", "w:silent, a", "w:lost:reached, a"})
    void siteThatIsNoLongerNeededStaysWhileItIsUsableAndLinked(String west, String list) {
        Failover rule = new Failover(List.of("west"), 1, Duration.ZERO, List.of());
        Map<String, CorrectedList> copies = Map.of("west", list(west, "west", ServiceRules.NONE));
        Ranks.Result result =
                Ranks.of(list("a", "", ServiceRules.NONE), rule, copies, Set.of(new Ranks.Use("", "west")));
        assertEquals(words(list).toList(), endpoints(result.failover().getOrDefault("", result.own())));
        assertEquals(Set.of(), result.needed());
    }

    private static Stream<String> words(@Nullable String text) {
        return text == null ? Stream.empty() : Arrays.stream(text.split(" +"));
    }

    private static List<String> endpoints(CorrectedList list) {
        return list.rules().endpointsOf(list.instances()).stream()
                .map(ServiceInstance::id)
                .toList();
    }

    private static CorrectedList list(String instances, String site, ServiceRules rules) {
        return new CorrectedList(
                words(instances)
                        .map(one -> instance(List.of(one.split(":", -1)), site))
                        .toList(),
                rules);
    }

    private static ServiceInstance instance(List<String> words, String site) {
        boolean open = words.contains("open");
        Status status = named(Status.values(), words, open ? Status.CRITICAL : Status.PASSING);
        Evidence.Finding reach = named(Evidence.Finding.values(), words, Evidence.Finding.UNKNOWN);
        Evidence.Reason implied = status == Status.SUSPECT
                ? Evidence.Reason.LEASE_EXPIRED
                : reach == Evidence.Finding.UNKNOWN ? Evidence.Reason.NONE : Evidence.Reason.NO_STORE;
        Evidence.Reason reason = named(Evidence.Reason.values(), words, implied);
        ServiceInstance instance = Records.instance("web", words.get(0), status).toBuilder()
                .tags(words.contains("canary") ? List.of("canary") : List.of())
                .details(InstanceDetails.NONE.withLiveness(Liveness.NONE.withPortOpen(open)))
                .evidence(new Evidence(words.contains("lost") ? Evidence.Reason.LINK_LOST : reason, reach))
                .build();
        return SiteCopy.decode(site, "", instance);
    }

    private static <E extends Enum<E>> E named(E[] values, List<String> words, E otherwise) {
        return Arrays.stream(values)
                .filter(value -> words.stream().anyMatch(value.name()::equalsIgnoreCase))
                .findFirst()
                .orElse(otherwise);
    }
}
