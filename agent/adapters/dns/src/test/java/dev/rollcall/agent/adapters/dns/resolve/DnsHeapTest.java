package dev.rollcall.agent.adapters.dns.resolve;

import static org.junit.jupiter.api.Assertions.assertEquals;

import dev.rollcall.client.fixture.RetainedHeap;
import dev.rollcall.registry.core.fixture.Records;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import io.netty.handler.codec.dns.DnsRecordType;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Compares the budget of cached DNS records with their real memory. */
class DnsHeapTest {
    @Test
    void cachedRecords() {
        List<ServiceInstance> endpoints = IntStream.range(0, 1_000)
                .mapToObj(i -> Records.instance("web", "i" + i, "10.0." + i / 250 + "." + i % 250, Status.PASSING))
                .toList();
        AtomicLong counted = new AtomicLong();
        EndpointGroup group = new EndpointGroup(
                endpoints,
                EndpointGroup.Service.PLAIN,
                "service.rollcall.",
                DnsBalance.ROUND_ROBIN,
                counted::addAndGet);
        RetainedHeap heap = new RetainedHeap(group);
        for (int ttlSeconds = 0; ttlSeconds < 3; ttlSeconds++) {
            counted.set(0); // another TTL replaces all records
            for (DnsRecordType type : List.of(DnsRecordType.SRV, DnsRecordType.A)) {
                assertEquals(1_000, group.records(type, ttlSeconds, 0).records().size());
                heap.assertWithin(counted.get());
            }
        }
    }
}
