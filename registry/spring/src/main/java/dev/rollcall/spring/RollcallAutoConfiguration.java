package dev.rollcall.spring;

import dev.rollcall.client.Rollcall;
import dev.rollcall.client.RollcallBuilder;
import java.io.File;
import java.nio.file.Path;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** Creates the {@link Rollcall} client, and registers the application with it. */
@AutoConfiguration
// A condition on a property would take "true " for false.
@ConditionalOnExpression("${rollcall.enabled:true}")
@EnableConfigurationProperties(RollcallProperties.class)
@Lazy(false)
public class RollcallAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean
    Rollcall rollcall(RollcallProperties properties, Environment environment) {
        return builder(properties).zone(properties.effectiveZone(environment)).build();
    }

    static RollcallBuilder builder(RollcallProperties properties) {
        RollcallBuilder builder = Rollcall.builder()
                .agents(properties.agents().toArray(String[]::new))
                .firstListTimeout(properties.firstListTimeout())
                .maxTargets(properties.maxTargets());
        if (properties.token() != null && !properties.token().isBlank()) {
            builder.token(properties.token());
        }
        if (properties.caFile() != null) {
            builder.caFile(path(properties.caFile()));
        }
        if (properties.certFile() != null && properties.keyFile() != null) {
            builder.certificate(path(properties.certFile()), path(properties.keyFile()));
        }
        if (properties.cacheDirectory() != null) {
            builder.cacheDirectory(path(properties.cacheDirectory()));
        }
        return builder;
    }

    /** A properties file keeps the blanks at the end of a line. */
    private static Path path(File file) {
        return Path.of(file.getPath().strip());
    }

    @Bean
    @ConditionalOnExpression("${rollcall.registration.enabled:true}")
    @ConditionalOnProperty(
            name = {"spring.cloud.discovery.enabled", "spring.cloud.service-registry.auto-registration.enabled"},
            matchIfMissing = true)
    AutoRegistration rollcallRegistration(
            Rollcall rollcall,
            RollcallProperties properties,
            ApplicationContext context,
            ApplicationAvailability availability) {
        return new AutoRegistration(
                rollcall, new LocalInstance(properties.registration(), context), context, availability);
    }
}
