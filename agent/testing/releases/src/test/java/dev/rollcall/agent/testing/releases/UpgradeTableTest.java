package dev.rollcall.agent.testing.releases;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.agent.testing.releases.UpgradeTable.Break;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Shows which rows of the changelog let a loss pass {@link SurfaceIT}, and which do not. */
class UpgradeTableTest {
    private static final List<Break> FLAG = SurfaceBreaks.ofFlags(Map.of("flag alone --cors=x", "it is unknown"));

    /** A table with one row, which has this text in its first cell. */
    static UpgradeTable table(String affected) {
        return new UpgradeTable("## 2.0\n### Upgrade\n| " + affected + " | an error | a step |\n## 1.0\n", "1.0");
    }

    private static void assertNamed(boolean named, String affected, List<Break> breaks) {
        assertFalse(breaks.isEmpty());
        assertEquals(named, table(affected).unnamed(breaks).isEmpty(), breaks::toString);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "## 2.0\n### Upgrade\n| users of --cors | an error | a step |\n## 1.0",
                "## 2.0\n### Upgrade\n| `--cors` | an error | |\n## 1.0",
                "## 2.0\n### Upgrade\n| `--other` | an error | use `--cors` |\n## 1.0",
                "## 2.0\n### Upgrade\n* `--cors` is removed\n## 1.0",
                "## 2.0\n### Upgrade\n### Fixed\n| `--cors` | an error | a step |\n## 1.0",
                "## 2.0\n## 1.0\n### Upgrade\n| `--cors` | an error | a step |"
            })
    void onlyANewRowWithAStepCounts(String changelog) {
        AssertionError error =
                assertThrows(AssertionError.class, () -> new UpgradeTable(changelog, "1.0").assertNames(FLAG));
        assertTrue(error.toString().contains("flag alone --cors=x: it is unknown (name `--cors`)"), error::getMessage);
    }

    @Test
    void secondCellCountsToo() {
        new UpgradeTable("## 2.0\n### Upgrade\n| a \\| b | `--cors` is unknown | a step |\n## 1.0 (2027-01-05)", "1.0")
                .assertNames(FLAG);
    }

    @Test
    void changelogHasTheLastRelease() throws Exception {
        UpgradeTable.read().assertNames(List.of());
        assertThrows(AssertionError.class, () -> new UpgradeTable("## 1.0.1", "1.0"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | `--cors`              | true
            true  | `rollcall --cors=*`   | true
            false | `--cors-origins`      | true
            false | `ETCD_CORS`           | true
            true  | `ETCD_CORS`           | false
            false | `--cors`              | false
            """)
    void flagNamesItsVariablesOnlyIfItIsRefusedToo(boolean named, String affected, boolean withFlag) {
        String variable = "variable alone ETCD_CORS=x";
        assertNamed(
                named,
                affected,
                SurfaceBreaks.ofFlags(
                        withFlag ? Map.of(variable, "", "flag alone --cors=x", "") : Map.of(variable, "")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | `rollcall site add`                | command site add
            true  | `site add`                         | command site add --join
            false | `rollcall site`                    | command site add
            false | `rollcall site add`                | command site list --all
            true  | `--all`                            | command site list --all
            false | `--force`                          | command site list --force
            true  | `rollcall site list --force`       | command site list --force
            true  | `--force` of `rollcall site list`  | command site list --force
            true  | `rollcall token`                   | command token create --ttl
            false | `rollcall token list`              | command token
            true  | `--force`                          | command agent --force
            true  | `ROLLCALL_USER`                    | variable of commands ROLLCALL_USER
            false | `--user`                           | variable of commands ROLLCALL_USER
            """)
    void commandsAndOptions(boolean named, String affected, String lost) {
        Set<String> current = Set.of("command agent", "command site", "command site list", "command split --force");
        assertNamed(named, affected, SurfaceBreaks.ofCommands(List.of(lost, "command site"), current));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            true  | `PUT /v1/services/{name}/split`  | voter PUT /v1/services/web/split?a=b 200 => .split
            true  | `/v1/services/NAME/split`        | voter PUT /v1/services/web/split 200 =>
            false | `/v1/services/NAME`              | voter PUT /v1/services/web/split 200 =>
            true  | `/v1/agent`                      | voter GET /v1/agent 400 =>
            true  | `warnings`                       | voter GET /v1/agent 200 => .id .warnings .warnings[].text
            false | `/v1/agent`                      | voter GET /v1/agent 200 => .id .warnings
            false | `text`                           | voter GET /v1/agent 200 => .id .warnings .warnings[].text
            false | `name`                           | voter GET /v1/agent 200 => .id .name
            true  | `name` in `/v1/agent`            | voter GET /v1/agent 200 => .id .name
            true  | `id` of `rollcall history`       | voter RUN history web -w json => .id .name
            true  | `rollcall kv get`                | voter RUN kv get a -w json =>
            true  | `rollcall/nodes/`                | voter RECORD rollcall/nodes/rds => .name
            true  | `lost_total`                     | voter metric lost_total => type
            false | `lost`                           | voter metric lost_total =>
            true  | `type`                           | voter metric kept_total => type
            false | `kept_total`                     | voter metric kept_total => type
            true  | `logger`                         | log => .logger
            """)
    void routesFieldsAndMetrics(boolean named, String affected, String released) {
        Map<String, Set<String>> current = Map.of(
                "voter GET /v1/agent 200", Set.of(".id"),
                "voter RUN history web -w json", Set.of(".name"),
                "voter metric kept_total", Set.of(),
                "log", Set.of());
        assertNamed(named, affected, SurfaceBreaks.ofResponses(List.of(released), current));
    }
}
