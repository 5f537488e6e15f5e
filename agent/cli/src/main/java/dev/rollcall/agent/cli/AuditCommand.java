package dev.rollcall.agent.cli;

import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.api.AuditRequest;
import dev.rollcall.storage.api.AuditResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.util.Objects;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "audit",
        description = {
            "Shows who has changed users, roles, tokens, invitations, hosts, members and authorities: newest first, in local time.",
            "A cluster that --init has founded keeps the last 10,000 changes. Needs the role root."
        },
        footer = {"", "Example: rollcall audit --since 7d"})
final class AuditCommand extends RemoteCommand implements Runnable {
    @Option(
            names = "--since",
            paramLabel = "TIME",
            description =
                    "only later changes: a duration like 90s, 1h30m or 7d, a time like 03:12 or 2026-01-31T03:12, or RFC 3339")
    private String since = "";

    @Option(names = "--until", paramLabel = "TIME", description = "only earlier changes")
    private String until = "";

    @Option(names = "--limit", paramLabel = "N", description = "maximum number of changes (default: ${DEFAULT-VALUE})")
    private int limit = 100;

    @Override
    public void run() {
        refuseIf(limit < 1, "--limit must be at least 1");
        AuditRequest request = AuditRequest.newBuilder()
                .setSinceMs(epochMs("--since", since))
                .setUntilMs(epochMs("--until", until))
                .setLimit(limit)
                .build();
        Table table = new Table("TIME", "USER", "FROM", "ACTION", "SUBJECT", "DETAIL");
        JsonArray all = new JsonArray();
        for (AuditRecord record :
                send(EtcdMethod.AUDIT, request, AuditResponse.parser()).getRecordsList()) {
            String time = Instant.ofEpochMilli(record.getTimeMs()).toString();
            String user = !record.getUser().isEmpty()
                    ? record.getUser()
                    : record.getAddress().isEmpty() ? "(cluster)" : "(anonymous)";
            table.row(
                    Times.local(time),
                    user,
                    record.getAddress(),
                    record.getAction(),
                    record.getSubject(),
                    record.getDetail());
            all.add(JsonObject.of(
                            "sequence",
                            record.getSequence(),
                            "time",
                            time,
                            "user",
                            record.getUser(),
                            "address",
                            record.getAddress())
                    .put("action", record.getAction())
                    .put("subject", record.getSubject())
                    .put("detail", record.getDetail()));
        }
        printResult(JsonObject.of("records", all), table.text());
    }

    /** Returns 0 for an empty text. */
    private long epochMs(String option, String text) {
        if (text.isEmpty()) {
            return 0;
        }
        Duration ago = Times.duration(text);
        Instant time = ago != null
                ? Instant.now().minus(ago)
                : Objects.requireNonNullElseGet(Times.past(text), () -> absolute(option, text));
        return Math.max(1, time.toEpochMilli());
    }

    private Instant absolute(String option, String text) {
        Instant time = Times.future(text);
        if (time == null) {
            throw usage(option + ": '" + text + "' is neither a duration such as 1h nor a time such as 03:12");
        }
        return time;
    }
}
