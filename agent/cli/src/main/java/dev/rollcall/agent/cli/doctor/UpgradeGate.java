package dev.rollcall.agent.cli.doctor;

import dev.rollcall.agent.cli.doctor.CheckOutcome.Finding;
import dev.rollcall.agent.cli.http.RegisteredNames;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.model.JsonReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Decides whether the next agent of a rolling upgrade may be stopped. */
public record UpgradeGate(AgentApi api, List<StoreEndpoint> endpoints, boolean allowDrained) {
    private static final String INSTANCES = "instances";

    /** With a problem in one of these checks, another stopped agent can cost the quorum or the last endpoint of a service. */
    private static final Set<String> DECISIVE = Set.of("agents", "leader", "ports", "data", "alarms", INSTANCES);

    /** Whether a problem of this check means that the upgrade has to wait. */
    public static boolean isDecisive(CheckOutcome check) {
        return DECISIVE.contains(check.name());
    }

    /** Checks that the given agents have registered their instances again. */
    public CheckOutcome instances() {
        List<Finding> findings = new ArrayList<>();
        for (StoreEndpoint endpoint : endpoints) {
            try {
                findings.addAll(withoutTraffic(endpoint.toString(), list(endpoint, "/v1/agent", "services")));
            } catch (IOException e) {
                findings.add(new Finding(
                        endpoint + " does not list its instances: " + e.getMessage(),
                        "wait until the agent is ready; if it listens on localhost only, give a voter in --endpoints and add --agent "
                                + endpoint.host()));
            }
        }
        String names = Diagnosis.names(endpoints.stream().map(StoreEndpoint::toString));
        return CheckOutcome.of(INSTANCES, "those of " + names + " are registered", findings);
    }

    /** Like {@link #instances()}, for the agents with this name or address, which only the store has to know. */
    public CheckOutcome instances(String name, String version) {
        List<Finding> findings = new ArrayList<>();
        try {
            List<JsonReader> agents = list(endpoints.get(0), "/v1/agents", "agents").stream()
                    .filter(agent -> name.equals(agent.text("id")) || name.equals(agent.text("address")))
                    .toList();
            if (agents.isEmpty()) {
                findings.add(new Finding(
                        "'rollcall agents' does not list " + name,
                        "wait until it has started; an agent whose user may not write rollcall/agents/USER/"
                                + " is never listed: run this command on its host, without --agent"));
            }
            for (JsonReader agent : agents) {
                findings.addAll(ofRecord(agent, version));
            }
        } catch (IOException e) {
            findings.add(new Finding(
                    name + " cannot be examined through " + endpoints.get(0) + ": " + e.getMessage(),
                    "wait until it runs; with authentication, give a --user that may write its services"));
        }
        return CheckOutcome.of(INSTANCES, name + " runs " + version + " and has registered its instances", findings);
    }

    private List<Finding> ofRecord(JsonReader agent, String version) throws IOException {
        String id = agent.text("id");
        if (!agent.has("started")) {
            return List.of(new Finding(
                    "the member " + id + " has written no record", "give it in --endpoints, without --agent"));
        }
        if (agent.has("handedOver")) {
            return List.of(new Finding(
                    id + " has stopped with a handover, and its next run is not listed yet", "start it and wait"));
        }
        if (!"alive".equals(agent.text("state")) || !version.equals(agent.text("version"))) {
            return List.of(new Finding(
                    id + " does not run " + version + " yet: its last run, with " + agent.text("version")
                            + ", is listed as " + agent.text("state"),
                    "start it and wait; to expect another version, add --agent-version"));
        }
        List<JsonReader> instances = instancesOfRun(agent);
        if (!instances.isEmpty()) {
            // Records outlast a crash, but only a running agent responds to this request.
            JsonReader first = instances.get(0);
            String path = "/v1/services/" + first.text("service") + "/instances/" + first.text("id") + "/checks";
            list(endpoints.get(0), path, "checks");
            // The next run may have responded, which has then replaced that record.
            instances = instancesOfRun(agent);
        }
        if (instances.size() < agent.number("instances")) {
            String problem = id + " has not registered all its instances since its start: " + instances.size() + " of "
                    + agent.number("instances");
            return List.of(new Finding(problem, "wait; if it lasts, run 'rollcall doctor' on its host"));
        }
        return withoutTraffic(id, instances);
    }

    /** Returns the instances that the listed run of an agent has written. */
    private List<JsonReader> instancesOfRun(JsonReader agent) throws IOException {
        long epoch = agent.time("started").toEpochMilli();
        List<JsonReader> instances = new ArrayList<>();
        for (String service : agent.texts("services")) {
            for (JsonReader instance : list(endpoints.get(0), "/v1/services/" + service + "?all=true", "instances")) {
                JsonReader owner = instance.child("agent");
                if (owner.text("id").equals(agent.text("id")) && owner.longNumber("epoch") == epoch) {
                    instances.add(new JsonReader(instance.source().put("state", "registered")));
                }
            }
        }
        return instances;
    }

    private List<JsonReader> list(StoreEndpoint endpoint, String path, String field) throws IOException {
        return api.getList(endpoint, path, field).children(field);
    }

    private List<Finding> withoutTraffic(String agent, List<JsonReader> instances) {
        List<Finding> findings = new ArrayList<>();
        for (JsonReader instance : instances) {
            boolean own = !instance.has("external") && !instance.has("imported");
            if (isPending(instance)) {
                findings.add(pending(agent, instance));
            } else if ("draining".equals(instance.text("status")) && own && !allowDrained) {
                findings.add(drained(agent, instance));
            }
        }
        return findings;
    }

    /** Waiting does not help an instance that is critical. */
    private static boolean isPending(JsonReader instance) {
        return switch (instance.text("status")) {
            case "starting", "suspect" -> true;
            case "passing", "warning" -> !"registered".equals(instance.text("state"));
            default -> false;
        };
    }

    private static Finding pending(String agent, JsonReader instance) {
        return new Finding(
                RegisteredNames.instance(instance) + " of " + agent + " gets no traffic yet: its status is "
                        + instance.text("status") + ", its registration " + instance.text("state"),
                "wait; if it lasts, see its checks with 'rollcall instances " + RegisteredNames.service(instance)
                        + "'");
    }

    private static Finding drained(String agent, JsonReader instance) {
        String name = RegisteredNames.service(instance) + "/" + instance.text("id");
        String reason = instance.text("reason");
        return new Finding(
                name + " of " + agent + " is drained, which a restart does not end"
                        + (reason.isEmpty() ? "" : ": " + reason),
                "run 'rollcall drain --undo' on its host, or 'rollcall drain " + name
                        + " --undo', or end the maintenance of the agent; if it is to stay drained, add --allow-drained");
    }
}
