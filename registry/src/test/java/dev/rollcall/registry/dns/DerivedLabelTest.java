package dev.rollcall.registry.dns;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.registry.model.DnsLabel;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DerivedLabelTest {
    @Test
    void keepsLegalNames() {
        assertEquals("orders-1", DerivedLabel.of("orders-1"));
        assertEquals("orders", DerivedLabel.of("Orders"));
    }

    @Test
    void derivesDifferentLabelsForOtherNames() {
        List<String> names = List.of(
                "my_app",
                "my.app",
                "my_app:8080",
                "_my_app_",
                "_nomad-task-f6ab4a53-2c4c-0a5c-6a7e-6ea1a6b8a9c3-group-api-api-http-8080",
                "_nomad-task-f6ab4a53-2c4c-0a5c-6a7e-6ea1a6b8a9c3-group-api-api-http-8081",
                "служба",
                "сервис",
                "___",
                "");
        Set<String> labels = new HashSet<>();
        for (String name : names) {
            String label = DerivedLabel.of(name);
            assertTrue(DnsLabel.isLegal(label), label);
            assertTrue(labels.add(label), label);
        }
        assertTrue(DerivedLabel.of("my_app:8080").startsWith("my-app-8080-"));
        assertEquals(DerivedLabel.of("my_app"), DerivedLabel.of("My_App"));
    }
}
