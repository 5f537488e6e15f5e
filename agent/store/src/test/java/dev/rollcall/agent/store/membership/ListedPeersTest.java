package dev.rollcall.agent.store.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.member.MemberRole;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.member.MemberTable;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ListedPeersTest {
    /** The voter a starts. Each letter is a member. Every peer that is asked runs with another cluster, or none does. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # listed | founders | members | removed | restored | rivals | starts
            abc      | abc      | abc     | ''      | true     | true   | true
            abc      | abcde    | abcde   | ''      | true     | true   | true
            abc      | a        | a       | ''      | true     | false  | false
            abc      | ab       | ab      | ''      | true     | false  | false
            abc      | a        | a       | ''      | false    | false  | true
            abc      | a        | a       | ''      | false    | true   | false
            ab       | a        | a       | ''      | false    | true   | false
            abc      | axy      | axy     | ''      | false    | true   | false
            abcd     | abc      | abc     | ''      | false    | true   | true
            abc      | abc      | axy     | bc      | false    | true   | true
            abc      | x        | ayz     | xbc     | false    | true   | true
            """)
    void decides(
            String listed,
            String founders,
            String members,
            String removed,
            boolean restored,
            boolean rivals,
            boolean starts) {
        Map<String, List<HttpUrl>> list = listed.chars()
                .mapToObj(Character::toString)
                .collect(Collectors.toMap(name -> name, name -> List.of(new HttpUrl(name, 2380))));
        MemberConfig config = TestConfigs.of(
                "a",
                Path.of("unused"),
                new MemberConfig.Urls(List.of(), List.of(), List.of()),
                new MemberConfig.Bootstrap(List.of(), list, false, "token", false));
        MemberTable table = new MemberTable();
        rows(members).forEach(table::put);
        removed.chars().forEach(id -> table.put(MemberRow.removed(id)));
        boolean started = true;
        try {
            new ListedPeers(config, rows(founders), table).check(restored, peers -> rivals ? peers : List.of());
        } catch (StartException e) {
            started = false;
        }
        assertEquals(starts, started);
    }

    private static List<MemberRow> rows(String letters) {
        return letters.chars()
                .mapToObj(id -> new MemberRow(
                        id, "", MemberRole.VOTER, List.of("http://" + Character.toString(id) + ":2380"), List.of()))
                .toList();
    }
}
