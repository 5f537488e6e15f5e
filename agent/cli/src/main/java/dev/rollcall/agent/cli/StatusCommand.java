package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.AgentApi;
import dev.rollcall.agent.cli.doctor.Builds;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.api.StatusResponse;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;

@Command(
        name = "status",
        description =
                "Shows the status of each endpoint. Exit code 1 if an endpoint is unreachable or reports an error.",
        footer = {"", "Example: rollcall status --endpoints n1:2379,n2:2379,n3:2379"})
final class StatusCommand extends RemoteCommand implements Callable<Integer> {
    @Override
    public Integer call() {
        Table table = new Table(
                "ENDPOINT",
                "ID",
                "VERSION",
                "DB SIZE",
                "IN USE",
                "ROLE",
                "TERM",
                "INDEX",
                "APPLIED",
                "ERRORS",
                "BUILD");
        JsonArray rows = new JsonArray();
        boolean healthy = true;
        refreshLogin();
        AgentApi http = agentHttp();
        try (BlockingEtcdClient calls = etcdClient()) {
            Map<StoreEndpoint, Future<StatusResponse>> responses = new LinkedHashMap<>();
            endpoints().forEach(endpoint -> responses.put(endpoint, calls.status(endpoint)));
            for (Map.Entry<StoreEndpoint, Future<StatusResponse>> response : responses.entrySet()) {
                JsonObject row = JsonObject.of("endpoint", response.getKey().toString());
                try {
                    StatusResponse status = BlockingEtcdClient.await(response.getValue());
                    healthy &= status.getErrorsCount() == 0 && status.getLeader() != 0;
                    String build = Builds.of(http, response.getKey());
                    rows.add(describe(row, status).put("build", build.isEmpty() ? null : build));
                    addRow(table, response.getKey(), status, build);
                } catch (CommandException e) {
                    healthy = false;
                    rows.add(row.put("error", e.line()));
                    table.row(response.getKey(), "", "", "", "", "", "", "", "", e.line(), "");
                }
            }
        }
        out().println(json() ? rows.encode() : table.text());
        return healthy ? 0 : 1;
    }

    private static JsonObject describe(JsonObject row, StatusResponse status) {
        return row.put("memberId", Long.toHexString(status.getHeader().getMemberId()))
                .put("version", status.getVersion())
                .put("dbSizeBytes", status.getDbSize())
                .put("dbSizeInUseBytes", status.getDbSizeInUse())
                .put("leader", status.getLeader() == 0 ? null : Long.toHexString(status.getLeader()))
                .put("isLeader", status.getLeader() == status.getHeader().getMemberId())
                .put("isLearner", status.getIsLearner())
                .put("revision", status.getHeader().getRevision())
                .put("raftTerm", status.getRaftTerm())
                .put("raftIndex", status.getRaftIndex())
                .put("raftAppliedIndex", status.getRaftAppliedIndex())
                .put("errors", new JsonArray(status.getErrorsList()));
    }

    private static void addRow(Table table, StoreEndpoint endpoint, StatusResponse status, String build) {
        long id = status.getHeader().getMemberId();
        table.row(
                endpoint,
                Long.toHexString(id),
                status.getVersion(),
                size(status.getDbSize()),
                size(status.getDbSizeInUse()),
                status.getLeader() == id ? "leader" : status.getIsLearner() ? "learner" : "follower",
                status.getRaftTerm(),
                status.getRaftIndex(),
                status.getRaftAppliedIndex(),
                status.getLeader() == 0 ? "no leader" : String.join(",", status.getErrorsList()),
                build);
    }

    /** Formats a size in powers of 1024. */
    static String size(long bytes) {
        if (bytes < 1024) {
            return bytes + " B";
        }
        int unit = Math.min(4, (63 - Long.numberOfLeadingZeros(bytes)) / 10);
        double amount = bytes / (double) (1L << (10 * unit));
        return String.format(Locale.ROOT, "%.1f %ciB", amount, "KMGT".charAt(unit - 1));
    }
}
