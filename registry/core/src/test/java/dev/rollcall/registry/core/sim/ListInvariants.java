package dev.rollcall.registry.core.sim;

import dev.rollcall.registry.core.table.EndpointTable;
import dev.rollcall.registry.core.table.TableSnapshot;
import dev.rollcall.registry.model.Evidence;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Checks the table of one run of an agent, after each of its tasks. */
final class ListInvariants {
    /** A change needs this long to reach an agent that has asked for it. */
    private static final long IN_FLIGHT_MS = 3 * StoreLink.MAX_DELAY_MS;

    /** A table of single services searches one of them for missed changes every 5 s, and trusts the watches of the others. */
    private static final long AUDIT_ROUND_MS = World.SERVICES.size() * 5_000L;

    private final World world;
    private final Agent agent;
    private Map<String, Status> statuses = Map.of();
    private @Nullable TableSnapshot checked;
    /** The digest of the whole table, or that of each service which it holds. */
    private List<Long> contents = List.of();

    ListInvariants(World world, Agent agent) {
        this.world = world;
        this.agent = agent;
    }

    static List<ServiceInstance> instances(TableSnapshot snapshot) {
        return snapshot.services().stream()
                .flatMap(view -> view.instances().stream())
                .toList();
    }

    static String key(ServiceInstance instance) {
        return InstanceRecord.instanceKey(instance.service(), instance.id());
    }

    void check() {
        EndpointTable table = agent.table;
        if (!table.status().ready().succeeded()) {
            return;
        }
        if (!table.all().snapshot().equals(checked)) {
            long from = checked == null ? 0 : checked.revision();
            checked = table.all().snapshot();
            List<ServiceInstance> instances = instances(checked);
            contents = checked.holdsAll()
                    ? List.of(SimulatedStore.digest(instances.stream()))
                    : World.SERVICES.stream()
                            .filter(checked::holds)
                            .map(service -> SimulatedStore.digest(service, instances))
                            .toList();
            if (instances.stream().anyMatch(ListInvariants::isOverruled)) {
                contents = List.of(); // the store has never had this status
            }
            checkSuspects(instances.stream().filter(one -> !isOverruled(one)).toList(), from, checked.revision());
        }
        contents.forEach(content -> checkAge(table, content));
    }

    private static boolean isOverruled(ServiceInstance instance) {
        return instance.evidence().reason() == Evidence.Reason.OWN_CHECK;
    }

    private void checkAge(EndpointTable table, long content) {
        // A list is what the store contained at some time within the age that it reports.
        long behindMs = world.store.msSince(content);
        // A later backup of the same history is a continuation, whose states the watch replays long after their time.
        boolean replayed = behindMs != Long.MAX_VALUE
                && world.store.hasRestoredBeyond(table.all().snapshot().revision(), table.ageMs() + IN_FLIGHT_MS);
        long unnoticedMs = contents.size() > 1 && agent.link.wasSilentWithin(behindMs) ? AUDIT_ROUND_MS : 0;
        if (behindMs - IN_FLIGHT_MS - unnoticedMs > table.ageMs() && !replayed) {
            throw world.violation("the list of " + agent + " reports an age of " + table.ageMs() + " ms, but the store "
                    + (behindMs == Long.MAX_VALUE ? "never had its content" : "had it " + behindMs + " ms ago"));
        }
    }

    /** Whether the last record of an instance between two revisions was an endpoint. One task can apply many changes. */
    private boolean recovered(String key, long from, long to) {
        return world.store.keys.commits().stream()
                .filter(commit -> commit.revision() > from && commit.revision() <= to)
                .flatMap(commit -> commit.changes().stream())
                .filter(change -> !change.deleted() && change.pair().key().equals(key))
                .reduce((earlier, later) -> later)
                .map(change -> SimulatedStore.decode(key, change.pair().value()))
                .filter(ServiceInstance::isEndpoint)
                .isPresent();
    }

    private void checkSuspects(List<ServiceInstance> instances, long from, long to) {
        Map<String, Status> before = statuses;
        statuses = new HashMap<>();
        instances.forEach(instance -> statuses.put(key(instance), instance.status()));
        for (ServiceInstance suspect : instances) {
            if (suspect.status() != Status.SUSPECT) {
                continue;
            }
            world.occurred(Feature.SUSPECT);
            world.require(!suspect.hasTag(Routing.TAG), "a suspect has the tag of a check");
            Status last = before.get(key(suspect));
            if ((last == Status.CRITICAL || last == Status.DRAINING) && !recovered(key(suspect), from, to)) {
                throw world.violation(agent + " has made " + key(suspect) + " a suspect, which was " + last);
            }
            for (ServiceInstance other : instances) {
                if (other.status() != Status.SUSPECT
                        && !other.service().equals(suspect.service())
                        && other.port() == suspect.port()
                        && other.address().equals(suspect.address())) {
                    throw world.violation(agent + " sends the traffic of " + key(suspect) + " to " + key(other));
                }
            }
        }
    }
}
