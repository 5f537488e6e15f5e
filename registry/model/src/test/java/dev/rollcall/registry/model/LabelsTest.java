package dev.rollcall.registry.model;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import dev.rollcall.client.syntax.Labels;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class LabelsTest {
    @Test
    void keepsLegalNames() {
        assertEquals("orders-1", Labels.of("orders-1"));
        assertEquals("orders", Labels.of("Orders"));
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
            String label = Labels.of(name);
            assertTrue(DnsLabel.isLegal(label), label);
            assertTrue(labels.add(label), label);
        }
        assertTrue(Labels.of("my_app:8080").startsWith("my-app-8080-"));
        assertEquals(Labels.of("my_app"), Labels.of("My_App"));
    }
}
