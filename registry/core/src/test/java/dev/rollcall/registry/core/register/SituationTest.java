package dev.rollcall.registry.core.register;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.registry.core.register.Situation.EarlierRun;
import dev.rollcall.registry.core.register.Situation.Goal;
import dev.rollcall.registry.core.register.Situation.Request;
import dev.rollcall.registry.core.register.Situation.Step;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceOrigin;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The decisions of the reconciler. A record is its status and its properties, separated by colons: its origin, {@code primary} for a tag that
 * a check has set, and its writer if that is not this run: an {@code earlier} or a {@code later} one, or an {@code other} agent.
 */
class SituationTest {
    @ParameterizedTest(name = "{0}")
    @CsvSource(delimiter = '|', textBlock = """
            # case                                    | goal        | wanted            | stored                  | facts        | step
            a new instance needs no read              | PRESENT     | passing           |                         | assumed_none | WRITE
            it is listed before its first result      | PRELIMINARY | starting          |                         | assumed_none | WRITE
            the first read is examined                | PRESENT     | passing           | passing:earlier         | unexamined   | EXAMINE
            a change is written                       | PRESENT     | critical          | passing                 |              | WRITE
            a deleted record returns                  | PRESENT     | passing           |                         |              | WRITE
            an instance that has failed for too long  | ABSENT      | critical          | critical                |              | WITHDRAW
            another agent keeps its record            | PRESENT     | passing           | critical:other          |              | GIVE_WAY
            so does a later run                       | PRESENT     | passing           | passing:later           |              | GIVE_WAY
            and an import                             | PRESENT     | passing           | passing:imported        |              | GIVE_WAY
            also against a withdrawal                 | ABSENT      | critical          | passing:other           |              | GIVE_WAY
            and with its requests                     | PRESENT     | passing           | passing:other           | new          | GIVE_WAY
            a restart leaves a healthy record         | PRELIMINARY | starting          | passing:earlier         |              | WAIT
            until a check has a result                | PRESENT     | critical          | passing:earlier         |              | WRITE
            but no failing one                        | PRELIMINARY | starting          | critical:earlier        |              | WRITE
            and none with a tag that is lost          | PRELIMINARY | starting          | passing:earlier:primary |              | WRITE
            a stop before that hands the record over  | PRELIMINARY | starting          | passing:earlier         | stops        | KEEP
            after a handover, a new check is awaited  | PRELIMINARY | starting          | passing:earlier         | handed_over  | KEEP
            and the others continue                   | PRELIMINARY | passing           | passing:earlier         | handed_over  | WRITE
            a request is accepted first               | ABSENT      | critical          | critical                | new          | ACCEPT_REQUEST
            then applied                              | PRESENT     | passing           | passing                 | accepted     | APPLY_REQUEST
            and then removed                          | PRESENT     | draining          | passing                 | done         | WRITE
            a checker owns any external record        | PRESENT     | passing:external  | critical:external:other |              | WRITE
            and no other                              | PRESENT     | passing:external  | passing                 |              | GIVE_WAY
            it takes over what a stand-in has written | PRESENT     | passing:external  | passing:external        | adopts new   | ADOPT
            without results it leaves the record      | PRELIMINARY | starting:external | critical:external       |              | WAIT
            unless a request has to be removed        | PRELIMINARY | starting:external | critical:external       | done         | WRITE
            it revives no deleted endpoint            | PRELIMINARY | passing:external  |                         |              | WAIT
            but lists a new instance                  | PRELIMINARY | starting:external |                         |              | WRITE
            """)
    void decides(String name, Goal goal, String wanted, @Nullable String stored, @Nullable String facts, Step step) {
        List<String> given = facts == null ? List.of() : List.of(facts.split(" ", -1));
        Situation situation = new Situation(
                goal,
                record(wanted),
                stored == null ? null : record(stored),
                named(EarlierRun.values(), given, EarlierRun.ENDED),
                named(Request.values(), given, Request.NONE),
                given.contains("adopts"),
                given.contains("stops"));

        assertEquals(step, situation.next());
    }

    private static ServiceInstance record(String text) {
        List<String> words = List.of(text.split(":", -1));
        long epoch = words.contains("earlier") ? 1 : words.contains("later") ? 3 : 2;
        return ServiceInstance.builder("web", "w", new AgentIdentity(words.contains("other") ? "n2" : "n1", epoch))
                .address("10.0.0.1", 80)
                .status(Status.parse(words.get(0)))
                .tags(words.contains("primary") ? List.of("primary") : List.of())
                .details(InstanceDetails.NONE
                        .withOrigin(named(InstanceOrigin.values(), words, InstanceOrigin.AGENT))
                        .withAttributes(ServiceAttributes.NONE.withCheckTags(List.of("primary"))))
                .build();
    }

    private static <E extends Enum<E>> E named(E[] values, List<String> words, E otherwise) {
        return Arrays.stream(values)
                .filter(value -> words.stream().anyMatch(value.name()::equalsIgnoreCase))
                .findFirst()
                .orElse(otherwise);
    }
}
