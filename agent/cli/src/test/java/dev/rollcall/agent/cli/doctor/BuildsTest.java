package dev.rollcall.agent.cli.doctor;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.agent.cli.http.HttpResult;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BuildsTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"rollcall":"0.2.0","commit":"0123456789ab"} | rollcall_calls_open | 0.2.0 (commit 0123456789ab)
            {"rollcall":"0.2.0","commit":"ba9876543210"} | rollcall_calls_open | 0.2.0 (commit ba9876543210)
            {"rollcall":"0.1.0","etcdserver":"3.6.0"}    | rollcall_calls_open | 0.1.0 (release 8a8d120)
            {"rollcall":"0.1.0","etcdserver":"3.6.0"}    | rollcall_calls_open rollcall_log_lines_dropped_total | 0.1.0 (release 7571685)
            {"rollcall":"0.1.0"}                         | other               | 0.1.0
            {"etcdserver":"3.5.16"}                      | other               | etcd 3.5.16
            {"rollcall":7}                               | other               | ''
            <html>                                       | other               | ''
            """)
    void namesBuild(String versions, String metrics, String name) {
        MetricSamples samples = MetricSamples.parse(metrics.replace(" ", " 0\n") + " 0\n");
        assertEquals(name, Builds.name(new HttpResult(200, versions), samples));
    }
}
