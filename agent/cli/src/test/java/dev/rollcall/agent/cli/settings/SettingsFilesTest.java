package dev.rollcall.agent.cli.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.model.Setting;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SettingsFilesTest {
    @TempDir
    private Path directory;

    private SettingsFiles read(String... namesAndTexts) throws IOException {
        for (int i = 0; i < namesAndTexts.length; i += 2) {
            Path file = directory.resolve(namesAndTexts[i]);
            Files.createDirectories(file.resolveSibling("."));
            Files.writeString(file, namesAndTexts[i + 1]);
        }
        SettingsFiles files = new SettingsFiles();
        files.add(directory);
        return files;
    }

    private static List<Setting> settingsOf(SettingsFiles files) {
        assertEquals(List.of(), files.problems());
        return files.settings().stream().map(Declared::setting).toList();
    }

    @Test
    void textStaysTextThroughADump() throws IOException {
        List<Setting> first = settingsOf(
                read("a.yaml", "\ufeffservices:\r\n  007:\r\n    split: {1.10: 1, no: 2, 0x1F: 3, 1e3: 010}\r\n"));
        assertEquals(
                "{\"0x1F\":3,\"1.10\":1,\"1e3\":10,\"no\":2}",
                String.valueOf(first.get(0).value()));
        assertEquals("007", first.get(0).name());
        assertEquals(first, settingsOf(read("a.yaml", SettingsText.yaml(first))));
        assertEquals(first, settingsOf(read("a.yaml", SettingsText.json(first))));
    }

    @Test
    void readsDocumentsAnchorsAndSubdirectoriesButNoLeftovers() throws IOException {
        String rule = "services: {%s: {protect: {below: 5}}}";
        SettingsFiles files = read(
                "a.yaml",
                "x-usual: &usual {protect: {below: 5}}\nservices: {a: *usual}\n---\n" + rule.formatted("b"),
                "team/c.yml",
                rule.formatted("c"),
                "a.yaml~",
                rule.formatted("old"),
                ".git/x.yaml",
                "[",
                "empty.yaml",
                "# nothing yet\n",
                "README.md",
                rule.formatted("example"));
        assertEquals(
                List.of("a", "b", "c"),
                settingsOf(files).stream().map(Setting::name).toList());
        assertTrue(read("d.yaml.txt", rule.formatted("d")).problems().get(0).contains("is not read"));
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "servcies: {}|did you mean 'services'?",
                "services: {web: {protect: {belwo: 5}}}|did you mean 'below'?",
                "services: {web: {split: {a: 60, b: 60}}}|100",
                "services: {web: {split: {a: 0.5}}}|0.5",
                "services: {web: {}, web: {}}|web",
                "services: {web: {protect: below:\u00a05}}|no-break space",
                "keys: [{adopt: a/, format: gozero}]|did you mean 'go-zero'?",
                "external: [{service: db}]|key 'address' is missing",
                "grants: {ci: {keys: [rollcall/]}}|own keys"
            })
    void aProblemHasFileLineAndAdvice(String text, String advice) throws IOException {
        String problem = read("a.yaml", "# first\n" + text).problems().get(0);
        assertTrue(problem.contains("a.yaml: line 2") && problem.contains(advice), problem);
    }
}
