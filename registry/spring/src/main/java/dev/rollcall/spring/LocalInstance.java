package dev.rollcall.spring;

import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.InvalidConfigurationPropertyValueException;
import org.springframework.context.ApplicationContext;
import org.springframework.expression.Expression;
import org.springframework.expression.spel.standard.SpelExpressionParser;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.util.ClassUtils;

/** Derives the instance to register from the properties, the running web server and Actuator. */
record LocalInstance(RollcallProperties.Service service, ApplicationContext context) {
    // These methods are the same in Boot 3.5 and 4, but the packages of their types are not.
    private static final SpelExpressionParser PARSER = new SpelExpressionParser();
    private static final Expression SERVER_PORT = PARSER.parseExpression("webServer?.port");
    private static final Expression READINESS_STATUS =
            PARSER.parseExpression("getBean('healthEndpoint').healthForPath('readiness')?.status");
    private static final Expression READINESS_HTTP_STATUS = PARSER.parseExpression(
            "getBean('healthEndpointGroups').get('readiness')?.httpCodeStatusMapper?.getStatusCode(#status)");

    /** Returns the instance, or null if the application has no port. The web server must have started. */
    @Nullable
    Instance describe() {
        Integer port = service.port() != null ? service.port() : serverPort();
        if (port == null) {
            return null;
        }
        Binder binder = Binder.get(context.getEnvironment());
        Instance instance = Instance.of(name(), port)
                .withWeight(service.weight())
                .withTags(service.tags().toArray(String[]::new))
                .withMeta(meta(binder))
                .withTtl(service.ttl())
                .withDrainDelay(service.drainDelay());
        for (Map.Entry<String, Integer> named : namedPorts().entrySet()) {
            instance = instance.withPort(named.getKey(), named.getValue());
        }
        if (!service.wanAddress().isBlank()) {
            instance = instance.withWanAddress(service.wanAddress().strip());
        }
        String address = service.address() != null ? service.address() : serverAddress(binder);
        return address == null ? instance : instance.withAddress(address.strip());
    }

    /** Runs the indicators of Actuator's readiness group, if there is one. They may block. */
    Health checkReadinessGroup() {
        Object status = context.containsBean("healthEndpoint") ? READINESS_STATUS.getValue(context) : null;
        if (status == null) {
            return Health.passing();
        }
        StandardEvaluationContext evaluation = new StandardEvaluationContext(context);
        evaluation.setVariable("status", status);
        Integer httpStatus = READINESS_HTTP_STATUS.getValue(evaluation, Integer.class);
        return httpStatus == null || httpStatus < 400
                ? Health.passing()
                : Health.critical("Actuator's readiness group is " + status);
    }

    private String name() {
        String name = service.name() != null
                ? service.name()
                : context.getEnvironment().getProperty("spring.application.name", "");
        if (name.isBlank()) {
            throw new InvalidConfigurationPropertyValueException(
                    "spring.application.name",
                    name,
                    "Rollcall needs the name of the service. Set spring.application.name, or set"
                            + " rollcall.registration.enabled=false if the application only calls other services.");
        }
        return name.strip();
    }

    /** Asks the context, because parent and child contexts share the property {@code local.server.port}. */
    private @Nullable Integer serverPort() {
        if (!ClassUtils.hasMethod(context.getClass(), "getWebServer")) {
            return null;
        }
        Integer port = SERVER_PORT.getValue(context, Integer.class);
        return port != null && port > 0 ? port : null;
    }

    private static @Nullable String serverAddress(Binder binder) {
        InetAddress address = binder.bind("server.address", InetAddress.class).orElse(null);
        return address == null || address.isAnyLocalAddress() ? null : address.getHostAddress();
    }

    private Map<String, Integer> namedPorts() {
        Map<String, Integer> ports = new LinkedHashMap<>(service.ports());
        Integer management = context.getEnvironment().getProperty("local.management.port", Integer.class, 0);
        if (management > 0 && !management.equals(serverPort())) {
            ports.putIfAbsent("management", management);
        }
        return ports;
    }

    private Map<String, String> meta(Binder binder) {
        Map<String, String> meta = new LinkedHashMap<>(service.meta());
        meta.replaceAll((key, value) -> value.strip());
        // Boot turns TLS on as soon as any property below server.ssl is set.
        boolean configured = binder.bind("server.ssl", Bindable.mapOf(String.class, Object.class))
                .isBound();
        if (binder.bind("server.ssl.enabled", Boolean.class).orElse(configured)) {
            meta.putIfAbsent(EndpointInstance.SECURE, "true");
        }
        return meta;
    }
}
