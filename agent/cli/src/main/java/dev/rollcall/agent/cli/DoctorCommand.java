package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.AgentApi;
import dev.rollcall.agent.cli.doctor.CheckOutcome;
import dev.rollcall.agent.cli.doctor.Diagnosis;
import dev.rollcall.agent.cli.doctor.Forecast;
import dev.rollcall.agent.cli.doctor.IdentityChecks;
import dev.rollcall.agent.cli.doctor.UpgradeGate;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.platform.process.Version;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.DescribeResponse;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "doctor",
        description = {
            "Finds out what is wrong with the cluster, and says what to do. Exit code 1 if something needs action.",
            "One agent is enough: it knows the members. Run this command where the connections matter, for example on the"
                    + " machine of a service that cannot register. It changes no service and no member."
        },
        footer = {
            "",
            "Example: rollcall doctor --endpoints n1:2379,n2:2379,n3:2379",
            "         rollcall doctor --if-lost eu-1"
        })
final class DoctorCommand extends RemoteCommand implements Callable<Integer> {
    /** A new leader is elected within this time. */
    private static final long SECOND_LOOK_MS = 2_000;

    @Option(
            names = "--upgrading",
            description =
                    "exit code 0 if the next agent of an upgrade may be stopped: all members are ready and have the"
                            + " same data, and the agents in --endpoints have registered their instances, of which none is drained. Other problems, such as"
                            + " different versions, are warnings")
    private boolean upgrading;

    @Option(
            names = "--agent",
            paramLabel = "NAME",
            description =
                    "with --upgrading: examines the instances of this agent instead, through the store, so that it may"
                            + " listen on localhost only. A name or an address in 'rollcall agents'")
    private @Nullable String agent;

    @Option(
            names = "--agent-version",
            paramLabel = "VERSION",
            description = "the version that --agent has to run (default: that of this command)")
    private @Nullable String version;

    @Option(
            names = "--allow-drained",
            description = "with --upgrading: accepts instances that are drained or in maintenance")
    private boolean allowDrained;

    @Option(
            names = "--if-lost",
            paramLabel = "ZONE",
            split = Values.COMMA,
            splitSynopsisLabel = ",",
            description = "tells instead what the loss of these zones would do. Exit code 0 if the quorum is certain"
                    + " to survive, and each service to keep endpoints or to fail over")
    private @Nullable List<String> lostZones;

    @Option(
            names = "--voter-zone",
            paramLabel = "NAME=ZONE",
            split = Values.COMMA,
            splitSynopsisLabel = ",",
            description = "with --if-lost: assumes this zone for a voter or a member of etcd, whatever its --zone is")
    private Map<String, String> voterZones = new LinkedHashMap<>();

    @Override
    public Integer call() throws InterruptedException {
        refuseIf(!upgrading && (agent != null || allowDrained), "--agent and --allow-drained need --upgrading");
        refuseIf(version != null && agent == null, "--agent-version needs --agent");
        refuseIf(lostZones == null && !voterZones.isEmpty(), "--voter-zone needs --if-lost");
        return lostZones != null
                ? forecast(lostZones.stream().map(String::strip).toList())
                : conclude(examine(), upgrading ? UpgradeGate::isDecisive : CheckOutcome::isDecisive, Map.of());
    }

    private int forecast(List<String> lost) {
        refuseIf(upgrading, "--if-lost and --upgrading are different examinations: run one after the other");
        refuseIf(lost.isEmpty() || lost.contains(""), "--if-lost needs the name of a zone, as in rollcall agents");
        voterZones.replaceAll((voter, zone) -> zone.strip());
        refuseIf(voterZones.containsValue(""), "--voter-zone needs a zone for each name, as in n1=eu-1");
        Forecast forecast = Forecast.of(agentHttp(), endpoints(), lost, voterZones);
        if (!json() && !forecast.services().isEmpty()) {
            Table table = new Table("SERVICE", "ENDPOINTS", "AFTERWARDS", "OUTCOME");
            forecast.services()
                    .forEach(row -> table.row(row.target(), row.endpointsNow(), row.endpointsAfter(), row.describe()));
            table.print(out());
            out().println();
        }
        return conclude(forecast.checks(), CheckOutcome::isDecisive, forecast.details());
    }

    /** Prints the checks, and returns the exit code. */
    private int conclude(
            List<CheckOutcome> checks, Predicate<CheckOutcome> decisive, Map<String, JsonObject> forecasts) {
        if (json()) {
            out().println(encode(checks, decisive, forecasts).encode());
        } else {
            print(checks, decisive, out());
        }
        boolean healthy =
                checks.stream().filter(decisive).map(CheckOutcome::findings).allMatch(List::isEmpty);
        return healthy ? 0 : 1;
    }

    private List<CheckOutcome> examine() throws InterruptedException {
        refreshLogin();
        AgentApi api = agentHttp();
        List<CheckOutcome> checks = checks(api);
        if (checks.stream().noneMatch(CheckOutcome::mayBeTransient)) {
            return checks;
        }
        TimeUnit.MILLISECONDS.sleep(SECOND_LOOK_MS);
        return checks(api);
    }

    private List<CheckOutcome> checks(AgentApi api) {
        List<CheckOutcome> checks = new ArrayList<>();
        if (upgrading) {
            UpgradeGate gate = new UpgradeGate(api, endpoints(), allowDrained);
            String expected = version == null ? Version.ROLLCALL : version;
            checks.add(agent == null ? gate.instances() : gate.instances(agent, expected));
        }
        // An upgrade must not go on while members are unexamined.
        Diagnosis diagnosis = Diagnosis.of(api, endpoints(), !upgrading && tls() == null);
        checks.addAll(0, withIdentities(diagnosis, this));
        return checks;
    }

    /** Returns the checks of a diagnosis, and that of the identities, which needs a quorum. */
    static List<CheckOutcome> withIdentities(Diagnosis diagnosis, RemoteCommand command) {
        List<CheckOutcome> checks = new ArrayList<>(diagnosis.checks());
        if (checks.stream().noneMatch(CheckOutcome::mayBeTransient)) {
            DescribeResponse identities = command.describeIfOperator();
            if (identities != null) {
                checks.add(IdentityChecks.identities(identities));
            } else if (diagnosis.hasAuthority()) {
                checks.add(IdentityChecks.unexamined());
            }
        }
        return checks;
    }

    static void print(List<CheckOutcome> checks, Predicate<CheckOutcome> decisive, PrintWriter out) {
        Table table = new Table("CHECK", "RESULT", "DETAILS");
        int problems = 0;
        int warnings = 0;
        for (CheckOutcome check : checks) {
            int found = check.findings().size();
            boolean problem = decisive.test(check);
            problems += problem ? found : 0;
            warnings += problem ? 0 : found;
            String result = found > 0 ? problem ? "PROBLEM" : "warning" : check.skipped() ? "skipped" : "ok";
            table.row(check.name(), result, found > 0 ? "see below" : check.summary());
        }
        table.print(out);
        for (CheckOutcome check : checks) {
            for (CheckOutcome.Finding finding : check.findings()) {
                out.println();
                out.println(PlainText.escape(check.name() + ": " + finding.problem()));
                out.println(PlainText.escape("  -> " + finding.action()));
            }
        }
        out.println();
        out.println((problems == 0 ? "no problems" : problems == 1 ? "1 problem" : problems + " problems")
                + (warnings == 0 ? "" : warnings == 1 ? ", 1 warning" : ", " + warnings + " warnings"));
    }

    private static JsonArray encode(
            List<CheckOutcome> checks, Predicate<CheckOutcome> decisive, Map<String, JsonObject> forecasts) {
        JsonArray all = new JsonArray();
        for (CheckOutcome check : checks) {
            JsonArray findings = new JsonArray();
            for (CheckOutcome.Finding finding : check.findings()) {
                findings.add(JsonObject.of("problem", finding.problem(), "action", finding.action()));
            }
            String failed = decisive.test(check) ? "problem" : "warning";
            String result = check.findings().isEmpty() ? check.skipped() ? "skipped" : "ok" : failed;
            JsonObject json = JsonObject.of(
                    "check", check.name(), "result", result, "details", check.summary(), "problems", findings);
            all.add(forecasts.containsKey(check.name()) ? json.put("forecast", forecasts.get(check.name())) : json);
        }
        return all;
    }

    @Override
    SavedIdentity.Scope scope() {
        return upgrading && agent == null ? SavedIdentity.Scope.THIS_HOST : SavedIdentity.Scope.ANY;
    }
}
