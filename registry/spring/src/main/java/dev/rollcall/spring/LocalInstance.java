package dev.rollcall.spring;

import dev.rollcall.client.Health;
import dev.rollcall.client.Instance;
import java.net.InetAddress;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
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
    Instance describe(Map<String, String> meta) {
        Integer port = port();
        if (port == null) {
            return null;
        }
        Binder binder = Binder.get(context.getEnvironment());
        Instance instance = Instance.of(name(), port)
                .withWeight(service.weight())
                .withWarmUp(service.warmUp())
                .withTags(service.tags().toArray(String[]::new))
                .withMeta(meta)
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

    @Nullable
    Integer port() {
        return service.port() != null ? service.port() : serverPort();
    }

    String name() {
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

    Map<String, String> meta() {
        Binder binder = Binder.get(context.getEnvironment());
        Map<String, String> meta = new LinkedHashMap<>(service.meta());
        meta.replaceAll((key, value) -> value.strip());
        boolean secure = hasTls(binder, "server.ssl").orElse(false);
        if (secure) {
            meta.putIfAbsent(EndpointInstance.SECURE, "true");
        }
        if (context.containsBean("healthEndpoint")) {
            // Spring Boot Admin also reads these keys with hyphens, and prefers those with dots.
            management(binder, secure).forEach((key, value) -> {
                if (!meta.containsKey(key.replace('.', '-'))) {
                    meta.putIfAbsent(key, value);
                }
            });
        }
        return meta;
    }

    /** Tells where Actuator is, as far as that differs from {@code /actuator} at the port of the instance. */
    private Map<String, String> management(Binder binder, boolean secure) {
        UnaryOperator<String> path =
                name -> binder.bind(name, String.class).orElse("").strip();
        Map<String, String> meta = new LinkedHashMap<>();
        Integer port = namedPorts().get("management");
        String root = context.containsBean("dispatcherServlet")
                ? path.apply("server.servlet.context-path") + "/" + path.apply("spring.mvc.servlet.path")
                : path.apply("spring.webflux.base-path");
        if (port != null) {
            root = path.apply("management.server.base-path");
            meta.put("management.port", port.toString());
            hasTls(binder, "management.server.ssl")
                    .filter(own -> own != secure)
                    .ifPresent(own -> meta.put("management.scheme", own ? "https" : "http"));
        }
        String base = binder.bind("management.endpoints.web.base-path", String.class)
                .orElse("/actuator")
                .strip();
        meta.put("management.context-path", ("/" + root + "/" + base).replaceAll("/+", "/"));
        meta.put("health.path", path.apply("management.endpoints.web.path-mapping.health"));
        meta.values().removeAll(List.of("", "/actuator"));
        return meta;
    }

    /** Boot turns TLS on as soon as any property below the prefix is set. */
    private static Optional<Boolean> hasTls(Binder binder, String prefix) {
        return binder.bind(prefix, Bindable.mapOf(String.class, Object.class)).isBound()
                ? Optional.of(binder.bind(prefix + ".enabled", Boolean.class).orElse(true))
                : Optional.empty();
    }
}
