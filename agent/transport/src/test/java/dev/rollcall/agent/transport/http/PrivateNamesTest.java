package dev.rollcall.agent.transport.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PrivateNamesTest {
    @ParameterizedTest
    @CsvSource({
        "my_agent_1, true",
        "4f5e6d7c8b9a, true",
        "rollcall.staging, true",
        "rollcall-0.rollcall, true",
        "rollcall-0.rollcall.staging, true",
        "rollcall.other.svc, true",
        "rollcall.other.svc.cluster.local, true",
        "tasks.rollcall, true",
        "rollcall.proj_default, true",
        "proj_rollcall_1.proj_default, true",
        "box.local, true",
        "ip-10-0-0-7.ec2.internal, true",
        "box.home.arpa, true",
        "x.localhost, true",
        "arpa, true",
        "x.arpa, false",
        "box.company.com, false",
        "local.evil.com, false",
        "evillocal.com, false",
        "rollcall.shop, false",
        "evil.xn--qxam, false",
        "'', false",
        "evil., false"
    })
    void recognizesPrivateNames(String name, boolean isPrivate) {
        assertEquals(isPrivate, PrivateNames.contains(name));
    }

    @Test
    void treatsEveryDomainAsPublicWithoutList() {
        assertTrue(PrivateNames.isPublic("staging", Set.of()));
    }
}
