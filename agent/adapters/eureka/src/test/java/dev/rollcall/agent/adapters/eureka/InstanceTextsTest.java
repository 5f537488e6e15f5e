package dev.rollcall.agent.adapters.eureka;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import dev.rollcall.registry.core.table.ServiceView;
import dev.rollcall.registry.model.AgentIdentity;
import dev.rollcall.registry.model.ServiceInstance;
import java.util.List;
import org.junit.jupiter.api.Test;

class InstanceTextsTest {
    private static final Encoding JSON = new Encoding(false, false);
    private static final Encoding XML = new Encoding(true, false);

    private final Application orders = application("orders", 80);
    private final Application carts = application("carts", 80);

    private static Application application(String name, int port) {
        ServiceInstance instance = ServiceInstance.builder(name, "a", new AgentIdentity("n1", 1))
                .address("10.0.0.1", port)
                .build();
        return Application.of(ServiceView.of(name, 1, List.of(instance)), false);
    }

    /** Encodes a list, and checks each text against a new one. */
    private static List<String> encode(InstanceTexts texts, Encoding format, Application... all) {
        Encoding.Instances encoder = texts.next(format);
        return List.of(all).stream()
                .map(one -> {
                    String text = encoder.encode(one, one.instances().get(0));
                    assertEquals(format.instance(one, one.instances().get(0)), text);
                    return text;
                })
                .toList();
    }

    @Test
    void encodesOnlyWhatTheLastListOfItsFormatLacks() {
        InstanceTexts texts = new InstanceTexts(1 << 20);
        List<String> first = encode(texts, JSON, orders, carts);
        encode(texts, XML, orders, carts);

        assertSame(
                first.get(0),
                encode(texts, JSON, orders, application("carts", 81)).get(0));
        assertNotSame(first.get(1), encode(texts, JSON, orders, carts).get(1));
    }

    @Test
    void keepsNoMoreThanItsLimit() {
        InstanceTexts texts = new InstanceTexts(
                JSON.instance(orders, orders.instances().get(0)).length() * 3L / 2);
        List<String> first = encode(texts, JSON, orders, carts);
        List<String> second = encode(texts, JSON, orders, carts);

        assertSame(first.get(0), second.get(0));
        assertNotSame(first.get(1), second.get(1));
    }
}
