package dev.rollcall.spring;

import java.lang.reflect.Method;
import java.util.List;
import java.util.stream.Stream;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.config.ConfigDataLocation;
import org.springframework.boot.context.config.ConfigDataLocationResolver;
import org.springframework.boot.context.config.ConfigDataLocationResolverContext;
import org.springframework.boot.context.config.ConfigDataResource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.cloud.config.client.ConfigServerInstanceProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.Ordered;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;

/**
 * Gives {@link ConfigServers} to Spring's resolver of {@code configserver:}, which comes next. It resolves nothing itself. The usual
 * hook for that is among the types that Boot 4 has moved, as is the registry that is called by reflection here.
 */
final class ConfigServerDiscovery implements ConfigDataLocationResolver<ConfigDataResource>, Ordered {
    private static final String ENABLED = "spring.cloud.config.discovery.enabled";
    private static final String CLIENT = "org.springframework.cloud.config.client.ConfigServerInstanceProvider";

    /** The last one has the most properties. */
    private volatile Binder binder = new Binder(List.of());

    @Override
    public int getOrder() {
        return HIGHEST_PRECEDENCE;
    }

    @Override
    public boolean isResolvable(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        if (location.hasPrefix("configserver:")
                && ClassUtils.isPresent(CLIENT, getClass().getClassLoader())) {
            binder = context.getBinder();
            if (binder.bind(ENABLED, Boolean.class).orElse(false)
                    && binder.bind("rollcall.enabled", Boolean.class).orElse(true)) {
                register(context);
            }
        }
        return false;
    }

    private void register(ConfigDataLocationResolverContext context) {
        try {
            Method getter = ConfigDataLocationResolverContext.class.getMethod("getBootstrapContext");
            Method register = Stream.of(getter.getReturnType().getMethods())
                    .filter(method -> method.getName().equals("registerIfAbsent"))
                    .findFirst()
                    .orElseThrow();
            Object supplier = register.getParameterTypes()[1]
                    .getMethod("of", Object.class)
                    .invoke(null, new ConfigServers(() -> binder));
            register.invoke(getter.invoke(context), ConfigServerInstanceProvider.Function.class, supplier);
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(
                    "Rollcall cannot find the config server with this Spring Boot: give its URL", e);
        }
    }

    @Override
    public List<ConfigDataResource> resolve(ConfigDataLocationResolverContext context, ConfigDataLocation location) {
        return List.of();
    }

    /** The same for applications with a bootstrap context and a {@code bootstrap.yml}. */
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(name = CLIENT)
    @ConditionalOnProperty(ENABLED)
    @ConditionalOnExpression("${rollcall.enabled:true}")
    static class InBootstrap {
        @Bean
        ConfigServers rollcallConfigServers(Environment environment) {
            return new ConfigServers(() -> Binder.get(environment));
        }
    }
}
