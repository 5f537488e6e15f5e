package dev.rollcall.agent.transport.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class HostAddressTest {
    @ParameterizedTest
    @ValueSource(
            strings = {"localhost", "LOCALHOST", "web.localhost", "127.0.0.1", "127.8.9.1", "::1", "0:0:0:0:0:0:0:1"})
    void recognisesLoopback(String host) {
        assertTrue(HostAddress.isLoopback(host));
    }

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.1", "fe80::1", "n1", "my_app_1", "localhost.example", "127.0.0.1.example"})
    void otherHostsAreNotLoopback(String host) {
        assertFalse(HostAddress.isLoopback(host));
    }

    @Test
    void ignoresRoutesOverLoopback() {
        assertEquals(Optional.empty(), HostAddress.localAddressFor("127.0.0.1"));
        assertEquals(Optional.empty(), HostAddress.localAddressFor("no-such-host.invalid"));
    }

    @Test
    void findsAddressesOfInterfaces() {
        assertTrue(HostAddress.isAssigned("127.0.0.1"));
        assertFalse(HostAddress.isAssigned("192.0.2.77"));
        assertFalse(HostAddress.isAssigned("n1"));
    }

    @Test
    void primaryAddressIsExternal() {
        HostAddress.primary().ifPresent(address -> {
            assertFalse(HostAddress.isLoopback(address));
            assertTrue(HostAddress.isAssigned(address));
            assertEquals(Optional.of(address), HostAddress.localAddressFor(address));
        });
    }
}
