package dev.rollcall.agent.discovery.registration;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.rollcall.agent.transport.http.body.RejectedException;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.registry.model.CheckAction;
import dev.rollcall.registry.model.CheckDefinition;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import java.util.List;
import org.junit.jupiter.api.Test;

class CallerHostTest {
    private static final ServiceDefinition WEB =
            ServiceDefinition.named("web").port(8080).build();
    private static final CallerHost LOCAL = new CallerHost(null, false, false);
    private static final CallerHost PROXY = new CallerHost(null, true, false);
    private static final CallerHost REMOTE = at("203.0.113.7");

    @Test
    void theDefaultIdAndCheckFollowTheAddressOfTheCaller() {
        ServiceDefinition complete = REMOTE.place(WEB).at("10.0.0.1");
        assertEquals("web-203-0-113-7-8080", complete.id());
        assertEquals("203.0.113.7:8080", complete.checks().get(0).action().target());
        assertEquals("2001:db8::7", at("2001:db8:0:0:0:0:0:7").place(WEB).address());
        assertNull(LOCAL.place(WEB).address());
        assertEquals("", complete.attributes().seenAs());
        assertEquals("172.29.3.2", at("172.29.3.2").place(WEB).attributes().seenAs());
        assertEquals(
                "172.29.3.2",
                REMOTE.place(WEB.withAddress("172.29.3.2")).attributes().seenAs());
    }

    @Test
    void anUnknownAddressIsRefused() {
        for (CallerHost caller : List.of(PROXY, at("fe80::1%2"))) {
            assertThrows(InvalidServiceException.class, () -> caller.place(WEB));
            assertEquals("db", caller.place(WEB.withAddress("db")).address());
        }
    }

    @Test
    void aCheckOfTheAgentsHostDoesNotVouchForAnotherHost() {
        for (String url : List.of("http://localhost:80/", "http://u:p@:80/a", "tcp://:80", "grpc://[::1]:80")) {
            ServiceDefinition checked = with(CheckAction.parse(url));
            assertThrows(InvalidServiceException.class, () -> REMOTE.place(checked), url);
            assertThrows(InvalidServiceException.class, () -> REMOTE.place(checked.withAddress("203.0.113.7")), url);
            assertEquals(
                    "10.0.0.1", REMOTE.place(checked.withAddress("10.0.0.1")).address());
            assertEquals(checked, LOCAL.place(checked));
            CheckDefinition added = checked.checks().get(0);
            assertThrows(InvalidServiceException.class, () -> REMOTE.requireFits(added, "203.0.113.7"), url);
            REMOTE.requireFits(added, "10.0.0.1");
        }
    }

    @Test
    void aCommandFromAnotherHostNeedsAuthentication() {
        ServiceDefinition runs = with(new CheckAction.Command(List.of("true"))).withAddress("db");
        assertThrows(RejectedException.class, () -> REMOTE.place(runs));
        assertThrows(RejectedException.class, () -> PROXY.place(runs));
        assertEquals(runs, LOCAL.place(runs));
        assertEquals(runs, new CallerHost(REMOTE.address(), false, true).place(runs));
    }

    private static ServiceDefinition with(CheckAction action) {
        return WEB.toBuilder().check(CheckDefinition.of(action).build()).build();
    }

    private static CallerHost at(String address) {
        return new CallerHost(HostAddress.address(address), false, false);
    }
}
