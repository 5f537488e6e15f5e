package dev.rollcall.agent.store.membership;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.agent.store.port.StartException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code AnotherStoreIT} tests a start in another working directory. */
class LastStartTest {
    @Test
    void refusesOnlyTheSameClusterInTheSameDirectory(@TempDir Path home) {
        start(home, "0.0.0.0", "data", "a").save();
        assertThrows(StartException.class, start(home, "0.0.0.0", "data", "a")::refuseSecondFounding);
        start(home, "0.0.0.0", "other", "a").refuseSecondFounding();
        start(home, "0.0.0.0", "data", "a", "b", "c").refuseSecondFounding();
    }

    @Test
    void aFurtherListenerMakesNoOtherVoter(@TempDir Path home) {
        start(home, "0.0.0.0", "data", "a").save();
        List<HttpUrl> withConsul = List.of(new HttpUrl("127.0.0.1", 8500), new HttpUrl("0.0.0.0", 2379));
        assertThrows(StartException.class, start(home, withConsul, "data", "a")::refuseSecondFounding);
    }

    @Test
    void localVoterLeavesNoNote(@TempDir Path home) {
        start(home, "127.0.0.1", "data", "a").save();
        assertFalse(Files.exists(home.resolve(".local")));
    }

    private static LastStart start(Path home, String host, String data, String... voters) {
        return start(home, List.of(new HttpUrl(host, 2379)), data, voters);
    }

    private static LastStart start(Path home, List<HttpUrl> clients, String data, String... voters) {
        Map<String, List<HttpUrl>> listed =
                Stream.of(voters).collect(Collectors.toMap(name -> name, name -> List.of(new HttpUrl(name, 2380))));
        MemberConfig config = TestConfigs.of(
                "a",
                home.resolve(data),
                new MemberConfig.Urls(List.of(), clients, List.of()),
                new MemberConfig.Bootstrap(List.of(), listed, false, "token", false));
        return new LastStart(config, Map.of("HOME", home.toString()));
    }
}
