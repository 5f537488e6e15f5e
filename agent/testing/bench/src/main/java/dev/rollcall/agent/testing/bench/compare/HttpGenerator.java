package dev.rollcall.agent.testing.bench.compare;

import dev.rollcall.agent.cli.CommandException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Sends load with wrk, or with h2load for HTTP/2. Each has one thread, and a request in flight on each connection. */
record HttpGenerator(Path directory, int connections, int seconds) {
    /** @param cores those that the generator has used. Near 1, it is the limit of the rate */
    record Result(double requests, double perSecond, double cores) {}

    /** @param script wrk's script in Lua */
    Result http1(String url, List<String> headers, String script) throws IOException, InterruptedException {
        Path file = Files.writeString(directory.resolve("load.lua"), script);
        List<String> command = List.of("wrk", "--timeout=30", "--connections=" + connections, "--script=" + file);
        return run(
                command,
                url,
                headers,
                "(\\d+) requests in",
                "Requests/sec:\\s+([\\d.]+)",
                "(?s).*(Non-2xx|Socket errors).*");
    }

    Result http2(String url, List<String> headers) throws IOException, InterruptedException {
        List<String> command = List.of("h2load", "--clients=" + connections);
        return run(
                command, url, headers, "(\\d+) succeeded", "([\\d.]+) req/s,", "(?s).* [1-9]\\d* (failed|errored).*");
    }

    private Result run(
            List<String> program, String url, List<String> headers, String requests, String rate, String failure)
            throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(program);
        headers.forEach(header -> command.add("--header=" + header));
        command.addAll(List.of("--threads=1", "--duration=" + seconds, url));
        double beforeUs = ProcFiles.endedChildrenCpuUs();
        String report = ServerProcess.run(command, directory);
        if (report.matches(failure)) {
            throw new CommandException("requests to " + url + " have failed:\n" + report);
        }
        double cores = (ProcFiles.endedChildrenCpuUs() - beforeUs) / 1e6 / seconds;
        return new Result(ServerProcess.number(report, requests), ServerProcess.number(report, rate), cores);
    }
}
