package dev.rollcall.agent.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.cli.http.HttpResult;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuildsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"rollcall":"0.5.0","commit":"0123456789ab"} | 0.5.0 (commit 0123456789ab)
            {"rollcall":"0.5.0"}                         | 0.5.0
            {"etcdserver":"3.5.16"}                      | etcd 3.5.16
            {"rollcall":7}                               | ''
            <html>                                       | ''
            """)
    void namesBuild(String versions, String name) {
        assertEquals(name, Builds.name(new HttpResult(200, versions), MetricSamples.NONE));
    }
}
