package dev.rollcall.agent.store.membership;

import dev.rollcall.agent.store.port.MemberConfig;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** Configurations of members. */
final class TestConfigs {
    private TestConfigs() {}

    static MemberConfig of(String name, Path directory, MemberConfig.Urls urls, MemberConfig.Bootstrap bootstrap) {
        return of(name, directory, urls, bootstrap, 0);
    }

    static MemberConfig of(
            String name, Path directory, MemberConfig.Urls urls, MemberConfig.Bootstrap bootstrap, int voters) {
        return new MemberConfig(
                name,
                false,
                directory,
                urls,
                null,
                false,
                bootstrap,
                true,
                new MemberConfig.Voters(voters, Duration.ZERO),
                new MemberConfig.Timing(100, 1_000),
                new MemberConfig.Snapshots(10_000, 5_000, Long.MAX_VALUE),
                new MemberConfig.Limits(1 << 20, 1, Long.MAX_VALUE, Duration.ofSeconds(7)));
    }

    /** Parses URLs that are separated by commas. */
    static List<HttpUrl> urls(String text) throws ConfigException {
        List<HttpUrl> urls = new ArrayList<>();
        for (String url : text.isEmpty() ? new String[0] : text.split(",", -1)) {
            urls.add(HttpUrl.parse(url));
        }
        return urls;
    }
}
