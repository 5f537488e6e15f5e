package dev.rollcall.registry.core.table;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.sun.management.ThreadMXBean;
import dev.rollcall.registry.core.fixture.InMemoryKeyValue.Listing;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.core.liveness.MassLossProtection;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Status;
import java.lang.management.ManagementFactory;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class TableModelTest {
    private final TableModel model = new TableModel(new MassLossProtection(0), () -> 0);

    @Test
    void replacesContentWithList() {
        assertEquals(
                Set.of("orders", "payments"),
                Listings.replace(
                        model,
                        listing(9, pair("orders", "b", 3), pair("orders", "a", 5), pair("payments", "p", 4)),
                        true));
        assertEquals(9, model.snapshot().revision());
        assertEquals(5, model.snapshot().index());
        assertEquals(List.of("a", "b"), ids("orders"));
        assertEquals(5, index("orders"));
        assertEquals(4, index("payments"));
        assertEquals(
                List.of("orders", "payments"),
                model.snapshot().services().stream().map(ServiceView::name).toList());
    }

    @Test
    void indexIsRevisionOfLastChangeOfService() {
        Listings.replace(model, listing(9, pair("orders", "a", 5), pair("payments", "p", 4)), true);
        assertEquals(Set.of("payments"), model.lists.apply(12, List.of(put("payments", "q", 12))));
        assertEquals(5, index("orders"));
        assertEquals(12, index("payments"));
        assertEquals(12, model.snapshot().index());
        model.lists.apply(14, List.of(delete("orders", "a", 14)));
        assertEquals(14, index("orders"));
        assertEquals(List.of(), ids("orders"));
        assertEquals(1, model.snapshot().services().size());
    }

    /** An index of the whole list would take 40 bytes for each instance. */
    @Test
    void changeOfALargeServiceCopiesOnlyReferences() {
        int size = 10_000;
        model.lists.apply(
                2,
                IntStream.range(0, size)
                        .mapToObj(i -> put("orders", "i" + i, 2))
                        .toList());
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        long before = threads.getCurrentThreadAllocatedBytes();
        for (int i = 0; i < 100; i++) {
            model.lists.apply(3 + i, List.of(delete("orders", "i" + 7 * i, 3 + i)));
        }
        long bytesEach = (threads.getCurrentThreadAllocatedBytes() - before) / 100 / size;

        assertTrue(bytesEach < 24, () -> bytesEach + " bytes for each instance");
        List<String> left = IntStream.range(0, size)
                .filter(i -> i % 7 != 0 || i >= 700)
                .mapToObj(i -> "i" + i)
                .sorted()
                .toList();
        assertEquals(left, ids("orders"));
        ServiceView view = model.snapshot().service("orders");
        assertEquals(view.instances(), view.endpoints());
    }

    @Test
    void appliesChangesOfOneInstanceInOrder() {
        model.lists.apply(7, List.of(put("orders", "a", 5), delete("orders", "a", 6), put("orders", "a", 7)));
        assertEquals(List.of("a"), ids("orders"));
        model.lists.apply(9, List.of(put("orders", "b", 8), delete("orders", "b", 9)));
        assertEquals(List.of("a"), ids("orders"));
    }

    @Test
    void onlyPassingAndWarningInstancesAreEndpoints() {
        long revision = 2;
        for (Status status : Status.values()) {
            ServiceInstance instance = Records.instance("orders", status.text(), status);
            model.lists.apply(
                    revision++,
                    List.of(new Change(
                            new Pair(Records.key("orders", status.text()), Records.value(instance), 1, 2, 0), false)));
        }
        ServiceView view = model.snapshot().service("orders");
        assertEquals(5, view.instances().size());
        assertEquals(
                List.of("passing", "warning"),
                view.endpoints().stream().map(ServiceInstance::id).toList());
    }

    /** After an outage, its agent writes a failure and the recovery from it faster than a reader reviews its probes. */
    @Test
    void instanceThatWasTakenForDeadReturnsWhenItsOwnerReportsARecovery() {
        model.lists.apply(2, List.of(put("orders", "a", 2), put("orders", "b", 2)));
        model.corrections.unconfirmed().presumeDead(Records.key("orders", "a"), 0);
        model.lists.apply(3, List.of(put("orders", "a", 3)));
        assertEquals(1, model.snapshot().service("orders").endpoints().size());

        String failed = Records.value(Records.instance("orders", "a", Status.CRITICAL));
        Change failure = new Change(new Pair(Records.key("orders", "a"), failed, 1, 4, 0), false);
        model.lists.apply(5, List.of(failure, put("orders", "a", 5)));
        assertEquals(2, model.snapshot().service("orders").endpoints().size());
    }

    @Test
    void replaceReturnsChangedServices() {
        Listings.replace(
                model, listing(9, pair("orders", "a", 5), pair("payments", "p", 4), pair("carts", "c", 3)), true);
        Set<String> changed =
                Listings.replace(model, listing(20, pair("orders", "a", 5), pair("payments", "q", 15)), true);
        assertEquals(Set.of("payments", "carts"), changed);
        assertEquals(5, index("orders"));
        assertEquals(15, index("payments"));
        assertEquals(20, index("carts"), "deleted between 9 and 20; the index must not be lower than the deletion");
    }

    @Test
    void missedDeletionIncreasesIndexOfService() {
        Listings.replace(model, listing(9, pair("orders", "a", 5), pair("orders", "b", 3)), true);
        Listings.replace(model, listing(20, pair("orders", "a", 5)), true);
        assertEquals(20, index("orders"));
        assertEquals(List.of("a"), ids("orders"));
    }

    @Test
    void lowerRevisionResetsIndexes() {
        Listings.replace(model, listing(50, pair("orders", "a", 45), pair("payments", "p", 40)), true);
        assertEquals(Set.of("orders", "payments"), Listings.replace(model, listing(30, pair("orders", "a", 20)), true));
        assertEquals(20, index("orders"));
        assertEquals(0, index("payments"));
        assertEquals(20, model.snapshot().index());
        assertEquals(30, model.snapshot().revision());
    }

    @Test
    void keepsLimitedNumberOfEmptyServices() {
        int services = ServiceViews.MAX_EMPTY_SERVICES + 5;
        for (int i = 0; i < services; i++) {
            model.lists.apply(100 + 2 * i, List.of(put("s" + i, "a", 100 + 2 * i)));
            model.lists.apply(101 + 2 * i, List.of(delete("s" + i, "a", 101 + 2 * i)));
        }
        assertEquals(ServiceViews.MAX_EMPTY_SERVICES, model.snapshot().views().size());
        assertEquals(99 + 2 * services, index("s" + (services - 1)));
        assertEquals(109, index("s0"), "not lower than the index of the last evicted service");
        assertEquals(109, index("never-heard-of"));
    }

    @Test
    void ignoresInvalidRecords() {
        Pair broken = new Pair(Records.key("orders", "b"), "{}", 6, 6, 0);
        Listings.replace(model, listing(9, pair("orders", "a", 5), broken), true);
        assertEquals(List.of("a"), ids("orders"));
        model.lists.apply(10, List.of(new Change(new Pair(Records.key("orders", "a"), "no JSON", 5, 10, 0), false)));
        assertEquals(List.of(), ids("orders"));
        assertEquals(10, index("orders"));
    }

    @Test
    void rulesOutlastTheInstancesAndEndWithAListThatLacksThem() {
        Listings.replace(model, listing(9, rules("orders")), true);
        model.lists.apply(10, List.of(put("orders", "a", 10)));
        assertEquals("canary=10", splitOf("orders"));

        assertEquals(Set.of("orders"), Listings.replace(model, listing(12, pair("orders", "a", 10)), true));
        assertEquals("", splitOf("orders"));
        assertEquals(12, index("orders"));
        assertEquals(0, model.lists.reader().ignored());
    }

    @Test
    void rulesOfOneUserCannotDisplaceThoseOfAnother() {
        model.lists.setMaxBytes(1 << 20);
        for (int i = 0; i < 2_000; i++) {
            model.lists.apply(9, List.of(new Change(rules("team-" + i), false)));
        }
        model.lists.apply(10, List.of(new Change(rules("orders"), false)));
        assertEquals("canary=10", splitOf("orders"));
        assertEquals("", splitOf("team-1999"));
    }

    private String splitOf(String service) {
        return model.snapshot().service(service).rules().split().toString();
    }

    private static Pair rules(String service) {
        return new Pair(ServiceRules.key(service), "{\"split\":{\"canary\":10}}", 9, 9, 0);
    }

    private List<String> ids(String service) {
        return model.snapshot().service(service).instances().stream()
                .map(ServiceInstance::id)
                .toList();
    }

    private long index(String service) {
        return model.snapshot().service(service).index();
    }

    private static Listing listing(long revision, Pair... pairs) {
        return new Listing(revision, Arrays.asList(pairs));
    }

    private static Pair pair(String service, String id, long revision) {
        ServiceInstance instance = Records.instance(service, id, Status.PASSING);
        return new Pair(Records.key(service, id), Records.value(instance), revision, revision, 0);
    }

    private static Change put(String service, String id, long revision) {
        return new Change(pair(service, id, revision), false);
    }

    private static Change delete(String service, String id, long revision) {
        return new Change(new Pair(Records.key(service, id), "", 0, revision, 0), true);
    }
}
