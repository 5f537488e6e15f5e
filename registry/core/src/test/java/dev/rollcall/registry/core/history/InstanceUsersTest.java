package dev.rollcall.registry.core.history;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import java.util.Objects;
import org.junit.jupiter.api.Test;

/** The users in the events of the history. */
class InstanceUsersTest {
    private static final String KEY = "rollcall/instances/web/a";

    private final InstanceTracker tracker = new InstanceTracker(10);
    private long revision;

    private InstanceChange apply(String key, String value) {
        return Objects.requireNonNull(Objects.requireNonNull(tracker.apply(
                        new KeyValue.Change(new KeyValue.Pair(key, value, 1, ++revision, 7), value.isEmpty())))
                .change());
    }

    private String put(Status status, String drainUser) {
        ServiceInstance instance = ServiceInstance.builder("web", "a", new AgentIdentity("n1", 1))
                .address("10.0.0.1", 80)
                .status(status)
                .details(InstanceDetails.NONE.withUsers(new InstanceUsers("alice", drainUser)))
                .build();
        InstanceChange change = apply(KEY, InstanceRecord.encode(instance).encode());
        return change.type().text() + " " + change.user();
    }

    @Test
    void namesTheUsersOfRequestsButNotOfChecks() {
        assertEquals("registered alice", put(Status.PASSING, ""));
        assertEquals("draining bob", put(Status.DRAINING, "bob"));
        assertEquals("passing carol", put(Status.PASSING, "carol"));
        assertEquals("critical ", put(Status.CRITICAL, "carol"));
        assertEquals("draining dave", put(Status.DRAINING, "dave"));
        assertEquals("dave", apply(KEY, "").user());
    }

    @Test
    void splitAndItsEndAreOneEventEach() {
        String key = ServiceRules.key("web");
        InstanceChange set = apply(key, "{\"split\":{\"canary\":10},\"user\":\"bob\"}");
        assertEquals("split canary=10 bob", set.type().text() + " " + set.reason() + " " + set.user());
        HistoryEvent event = HistoryEvent.of(1, 2, false, set);
        assertEquals(event, HistoryEvent.decode(event.encode()));
        assertEquals("all rules of the service are deleted", apply(key, "").reason());

        assertEquals("carol", apply(key, "{\"split\":{},\"user\":\"carol\"}").user());
        assertNull(tracker.apply(new KeyValue.Change(new KeyValue.Pair(key, "", 0, ++revision, 0), true)));
    }

    @Test
    void aConfirmationIsAnEventWithItsUser() {
        InstanceChange change = apply("rollcall/instances/web", "{\"lossConfirmed\":\"now\",\"user\":\"bob\"}");
        HistoryEvent event = HistoryEvent.of(1, 2, false, change);
        assertEquals(EventType.CONFIRMED, change.type());
        assertEquals("bob", change.user());
        assertEquals(event, HistoryEvent.decode(event.encode()));
    }
}
