package dev.rollcall.agent.testing.it.agreement;

import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.Clients;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.core.imports.Importer;
import dev.rollcall.registry.core.store.KeyValue;
import dev.rollcall.registry.model.InstanceDetails;
import dev.rollcall.registry.model.ServiceAttributes;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.platform.loop.EventLoop;
import dev.rollcall.registry.platform.loop.VertxEventLoop;
import io.vertx.core.Vertx;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** An outside source that has one instance. */
record ImportedInstance(ServiceInstance instance) implements Importer.Source {
    static void register(Host host, Planned one) {
        String source = "source-" + one.port();
        String label = Labels.of(one.name());
        ServiceAttributes attributes = ServiceAttributes.NONE
                .withNames(label.equals(one.name()) ? "" : one.name(), one.id())
                .withWanAddress(one.wanAddress())
                .withPorts(one.ports());
        ServiceInstance instance = Importer.builder(
                        source, label, "pod-" + one.port(), InstanceDetails.NONE.withAttributes(attributes))
                .address(one.address(), one.port())
                .status(Status.parse(one.status()))
                .tags(List.of(one.tag()))
                .weight(one.weight())
                .build();
        Vertx vertx = Vertx.vertx();
        host.onClose(() -> vertx.close().await());
        EventLoop loop = new VertxEventLoop(vertx);
        KeyValue store = new EtcdKeyValue(Clients.connect(vertx, "127.0.0.1:" + host.port));
        loop.run(
                new Importer(
                        loop,
                        store,
                        new Importer.Options(source, "test", Duration.ofHours(1)),
                        new ImportedInstance(instance))::start);
    }

    @Override
    public boolean isCurrent() {
        return true;
    }

    @Override
    public String identity() {
        return "";
    }

    @Override
    public Set<String> services() {
        return Set.of(instance.service());
    }

    @Override
    public Collection<ServiceInstance> instancesOf(String service, Stream<ServiceInstance> stored) {
        return List.of(instance);
    }

    @Override
    public void written(String service, String problem) {}

    @Override
    public void electionChanged() {}
}
