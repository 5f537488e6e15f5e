package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.client.syntax.Labels;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

class TargetTest {
    private static List<String> meanings(String text) {
        return Target.candidates(text).stream().skip(1).map(Target::toString).toList();
    }

    @Test
    void longerNamesComeFirst() {
        assertEquals(List.of(Target.of("db")), Target.candidates("DB"));
        assertEquals(Target.of("a.b.db"), Target.candidates("a.b.db").get(0));
        assertEquals(List.of(Labels.of("b.db") + "?tag=a", "db?tag=a&tag=b"), meanings("a.b.db"));
        assertEquals(List.of("web?port=grpc"), meanings("web:GRPC"));
        assertEquals(List.of("db?tag=v1.2&zone=a&meta=k%3Dv"), meanings("db?meta=k=v&zone=a&tag=v1.2"));
    }

    @Test
    void missingTagOrPortIsNeverTheWholeService() {
        for (String text : List.of(".db", "db.", "db:", "db:5432", "a..db", "db?")) {
            assertEquals(List.of(), meanings(text), text);
        }
    }

    @Test
    void invalidParametersAreRefused() {
        for (String text : List.of("db?tags=a", "db:a?port=b", "db?tag=%", "db?" + "tag=a&".repeat(65))) {
            assertThrows(InvalidServiceException.class, () -> Target.candidates(text), text);
        }
    }

    @Test
    void instanceHasToMeetAllConditions() {
        ServiceInstance one = ServiceInstance.builder("db", "a", new AgentIdentity("n1", 1))
                .address("10.0.0.1", 80)
                .zone("a")
                .tags(List.of("Primary", "v2", "v2.1"))
                .meta(Map.of("k", "v=w"))
                .details(InstanceDetails.NONE.withAttributes(ServiceAttributes.NONE.withPorts(Map.of("grpc", 90))))
                .build();
        Function<String, List<Integer>> ports =
                query -> Target.candidates("db?" + query).get(1).select(List.of(one)).stream()
                        .map(ServiceInstance::port)
                        .toList();
        assertEquals(List.of(80), ports.apply("tag=primary&tag=v2&zone=b&zone=a&meta=k=v=w&meta=k"));
        assertEquals(List.of(one), Target.candidates("v2.1.db").get(2).select(List.of(one)));
        assertEquals(List.of(90), ports.apply("port=grpc"));
        assertEquals(List.of(80), ports.apply("port=80"));
        assertEquals(List.of(90), ports.apply("port=90"));
        for (String query : List.of(
                "tag=v2&tag=v3",
                "tag=&tag=v3",
                "zone=&zone=b",
                "meta=k=v",
                "meta=k=",
                "port=http",
                "port=81",
                "port=80x",
                "port=99999999999")) {
            assertEquals(List.of(), ports.apply(query), query);
        }
    }

    @Test
    void emptyValueIsNoCondition() {
        assertEquals(List.of("db"), meanings("db?tag=&zone=&meta=&port=&site=&tag"));
        assertEquals(
                List.of("db?tag=a&port=grpc&site=west"), meanings("db?tag=&tag=a&port=grpc&port=&site=west&site="));
        assertEquals(List.of("db?zone=a&zone="), meanings("db?zone=a&zone="));
    }
}
