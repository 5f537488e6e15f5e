package dev.rollcall.spring;

import static org.junit.jupiter.api.Assertions.assertFalse;

import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;

/** A test of an application needs neither an agent nor a name. */
@SpringBootTest(
        classes = Fixture.Application.class,
        properties = {
            "spring.cloud.gateway.server.webflux.enabled=false",
            "spring.main.banner-mode=off",
            "logging.level.root=warn",
            "spring.main.lazy-initialization=true"
        })
class MockEnvironmentTest {
    @Test
    void doesNotRegister(@Autowired AutoRegistration registration) {
        assertFalse(registration.isRunning());
    }
}
