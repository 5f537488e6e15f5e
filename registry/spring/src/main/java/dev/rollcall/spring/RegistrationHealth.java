package dev.rollcall.spring;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.springframework.cloud.client.discovery.health.DiscoveryHealthIndicator;

/**
 * Shows in Actuator's health whether the agent accepts the heartbeats. It is never {@code DOWN}, because a probe would then restart
 * a working application for the loss of its agent. It is a proxy, because Boot 4 has moved the class of the result.
 */
record RegistrationHealth(AutoRegistration own) implements InvocationHandler {
    DiscoveryHealthIndicator indicator() {
        return (DiscoveryHealthIndicator) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {DiscoveryHealthIndicator.class}, this);
    }

    @Override
    public @Nullable Object invoke(Object proxy, Method method, Object[] arguments)
            throws ReflectiveOperationException {
        return switch (method.getName()) {
            case "getName" -> "rollcall";
            case "health" -> health(method.getReturnType());
            default -> method.invoke(this, arguments);
        };
    }

    private Object health(Class<?> type) throws ReflectiveOperationException {
        String problem = own.registration()
                .map(one -> one.problem().map(Throwable::getMessage).orElse(""))
                .orElse("not registered");
        Object builder = type.getMethod(problem.isEmpty() ? "up" : "unknown").invoke(null);
        builder.getClass()
                .getMethod("withDetails", Map.class)
                .invoke(builder, problem.isEmpty() ? Map.of() : Map.of("problem", problem));
        return builder.getClass().getMethod("build").invoke(builder);
    }
}
