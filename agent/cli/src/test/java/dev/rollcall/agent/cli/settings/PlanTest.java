package dev.rollcall.agent.cli.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import io.vertx.core.json.JsonObject;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class PlanTest {
    private static final List<String> OWNERS = List.of("", "a", "b");

    private static Setting rule(String service, int below, String owner) {
        return new Setting(Setting.Kind.PROTECT, service, JsonObject.of("below", below), owner);
    }

    private static Map<String, Setting> some(Random random) {
        Map<String, Setting> settings = new HashMap<>();
        random.ints(4, 0, 6)
                .forEach(i ->
                        settings.put("s" + i, rule("s" + i, 1 + random.nextInt(2), OWNERS.get(random.nextInt(3)))));
        return settings;
    }

    @Test
    void aPlanThatIsCutOffAnywhereConvergesAndSparesOtherOwners() {
        for (int seed = 0; seed < 2_000; seed++) {
            Random random = new Random(seed);
            Map<String, Setting> before = some(random);
            Map<String, Setting> files = some(random);
            List<Declared> declared = files.values().stream()
                    .map(one -> new Declared(one.ownedBy(""), "a.yaml"))
                    .toList();
            Plan.Options options = new Plan.Options("a", true, false);
            Plan plan = Plan.of(declared, before.values(), options);
            if (!plan.problems().isEmpty()) {
                assertTrue(plan.problems().get(0).contains("belongs to the owner b"), "seed " + seed);
                continue;
            }
            Map<String, Setting> cluster = new HashMap<>(before);
            plan.changes().stream().filter(change -> random.nextBoolean()).forEach(change -> make(change, cluster));
            Plan.of(declared, cluster.values(), options).changes().forEach(change -> make(change, cluster));

            assertEquals(List.of(), Plan.of(declared, cluster.values(), options).changes(), "seed " + seed);
            files.forEach((name, one) -> assertTrue(one.hasValueOf(cluster.getOrDefault(name, one.absent()))));
            before.forEach((name, one) -> {
                if (one.owner().equals("b") || !files.containsKey(name)) {
                    assertEquals(one.owner().equals("a") ? null : one, cluster.get(name));
                }
            });
        }
    }

    private static void make(SettingChange change, Map<String, Setting> cluster) {
        Setting to = change.to();
        assertTrue(change.isDue(cluster.getOrDefault(to.name(), to.absent())));
        cluster.compute(to.name(), (name, old) -> to.value() == null ? null : to);
    }

    @Test
    void aChangeOverwritesNoLaterOne() {
        SettingChange change = new SettingChange(rule("web", 1, "a"), rule("web", 2, "a"));
        assertFalse(change.isDue(change.to()));
        for (Setting later :
                List.of(rule("web", 3, ""), rule("web", 1, "b"), change.to().absent())) {
            assertThrows(SettingChange.ConflictException.class, () -> change.isDue(later));
        }
    }

    @Test
    void aSettingIsGivenOnce() {
        Setting rule = rule("web", 1, "");
        assertEquals(
                List.of("b.yaml: protect web is given twice, first in a.yaml"),
                Plan.of(
                                List.of(new Declared(rule, "a.yaml"), new Declared(rule, "b.yaml")),
                                List.of(),
                                new Plan.Options("", false, false))
                        .problems());
    }
}
