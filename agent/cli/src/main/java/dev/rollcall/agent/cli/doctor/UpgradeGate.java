package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.client.Endpoint;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Decides whether the next agent of a rolling upgrade may be stopped. */
public final class UpgradeGate {
    private static final String INSTANCES = "instances";

    /** With a problem in one of these checks, another stopped agent can cost the quorum or the last endpoint of a service. */
    private static final Set<String> DECISIVE = Set.of("agents", "leader", "ports", "data", "alarms", INSTANCES);

    private UpgradeGate() {}

    /** Runs all checks of {@link Diagnosis}, and checks that these agents have registered their instances again. */
    public static List<CheckOutcome> checks(AgentApi api, List<Endpoint> endpoints) {
        List<CheckOutcome> checks = new ArrayList<>(Diagnosis.of(api, endpoints).checks());
        // Otherwise no agent responds.
        if (checks.size() > 1) {
            checks.add(instances(api, endpoints));
        }
        return checks;
    }

    /** Whether a problem of this check means that the upgrade has to wait. */
    public static boolean isDecisive(CheckOutcome check) {
        return DECISIVE.contains(check.name());
    }

    static CheckOutcome instances(AgentApi api, List<Endpoint> endpoints) {
        List<Finding> findings = new ArrayList<>();
        for (Endpoint endpoint : endpoints) {
            try {
                AgentApi.Response response = api.get(endpoint, "/v1/agent");
                if (response.ok() && new JsonObject(response.body()).getValue("services") instanceof JsonArray all) {
                    ListedMember.objects(all)
                            .filter(UpgradeGate::isPending)
                            .forEach(instance -> findings.add(pending(endpoint, instance)));
                } else {
                    findings.add(unlisted(endpoint, "status " + response.status()));
                }
            } catch (IOException e) {
                findings.add(unlisted(endpoint, String.valueOf(e.getMessage())));
            } catch (DecodeException e) {
                findings.add(unlisted(endpoint, "the response is not JSON"));
            }
        }
        return CheckOutcome.of(INSTANCES, "the given agents have registered theirs", findings);
    }

    /** Waiting does not help an instance that is critical or in maintenance. */
    private static boolean isPending(JsonObject instance) {
        return switch (String.valueOf(instance.getValue("status"))) {
            case "starting" -> true;
            case "passing", "warning" -> !"registered".equals(instance.getValue("state"));
            default -> false;
        };
    }

    private static Finding pending(Endpoint endpoint, JsonObject instance) {
        return new Finding(
                instance.getValue("id") + " of " + endpoint + " gets no traffic yet: its status is "
                        + instance.getValue("status") + ", its registration " + instance.getValue("state"),
                "wait; if it lasts, see its checks with 'rollcall instances " + instance.getValue("service") + "'");
    }

    private static Finding unlisted(Endpoint endpoint, String reason) {
        return new Finding(endpoint + " does not list its instances: " + reason, "wait until the agent is ready");
    }
}
