package dev.rollcall.spring;

import dev.rollcall.client.wire.AgentRegistration;
import dev.rollcall.client.wire.RegistrationInternal;
import java.net.URI;
import java.util.Map;
import java.util.Objects;
import org.springframework.cloud.client.serviceregistry.Registration;

/** This application as a registration of Spring Cloud. Changes of its metadata count until it is registered. */
record CloudRegistration(AutoRegistration own) implements Registration {
    @Override
    public String getServiceId() {
        return own.local.name();
    }

    @Override
    public String getInstanceId() {
        return AgentRegistration.defaultId(getServiceId(), getHost(), getPort());
    }

    @Override
    public String getHost() {
        String expected = Objects.requireNonNullElseGet(
                own.local.service().address(),
                () -> own.local.context().getEnvironment().getProperty("spring.cloud.client.ip-address", "localhost"));
        return EndpointInstance.uriHost(own.registration()
                .map(registered -> ((RegistrationInternal) registered).address())
                .filter(address -> !address.isEmpty())
                .orElse(expected.strip()));
    }

    @Override
    public int getPort() {
        return Objects.requireNonNullElse(own.local.port(), 0);
    }

    @Override
    public boolean isSecure() {
        return Boolean.parseBoolean(getMetadata().get(EndpointInstance.SECURE));
    }

    @Override
    public String getScheme() {
        return isSecure() ? "https" : "http";
    }

    @Override
    public URI getUri() {
        return URI.create(getScheme() + "://" + getHost() + ":" + getPort());
    }

    @Override
    public Map<String, String> getMetadata() {
        return own.metadata;
    }
}
