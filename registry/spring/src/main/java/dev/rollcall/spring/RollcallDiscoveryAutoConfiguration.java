package dev.rollcall.spring;

import dev.rollcall.client.Rollcall;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBooleanProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.cloud.client.loadbalancer.LoadBalanced;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientSpecification;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;

/** Connects Spring Cloud's discovery clients, its load balancer and the gateway's discovery locator to Rollcall. */
@AutoConfiguration(
        after = RollcallAutoConfiguration.class,
        afterName = "org.springframework.cloud.gateway.discovery.GatewayDiscoveryClientAutoConfiguration")
@ConditionalOnClass(LoadBalancerClientSpecification.class)
@ConditionalOnExpression("${rollcall.enabled:true}")
@ConditionalOnBooleanProperty(name = "spring.cloud.discovery.enabled", matchIfMissing = true)
@Lazy(false)
public class RollcallDiscoveryAutoConfiguration {
    RollcallDiscoveryAutoConfiguration(ListableBeanFactory beans) {
        if (CloudVersionFilter.cloudIsTooOld() && beans.getBeanNamesForAnnotation(LoadBalanced.class).length > 0) {
            throw new IllegalStateException(
                    "@LoadBalanced needs the version of Spring Cloud for Spring Boot " + SpringBootVersion.getVersion()
                            + ": import spring-cloud-dependencies, as Rollcall's docs/spring.md shows");
        }
    }

    @Bean
    @ConditionalOnBooleanProperty(name = "spring.cloud.discovery.blocking.enabled", matchIfMissing = true)
    RollcallDiscoveryClient rollcallDiscoveryClient(Rollcall rollcall) {
        return new RollcallDiscoveryClient(new Lookups(rollcall));
    }

    @Bean
    @ConditionalOnBooleanProperty(name = "spring.cloud.discovery.reactive.enabled", matchIfMissing = true)
    RollcallReactiveDiscoveryClient rollcallReactiveDiscoveryClient(Rollcall rollcall) {
        return new RollcallReactiveDiscoveryClient(new Lookups(rollcall));
    }

    /** The prefix "default." applies a specification to the load balancers of all names. */
    @Bean
    LoadBalancerClientSpecification rollcallLoadBalancerSpecification() {
        return new LoadBalancerClientSpecification("default.rollcall", new Class<?>[] {LoadBalancerDefaults.class});
    }

    @Bean
    @ConditionalOnBean(type = "org.springframework.cloud.gateway.discovery.DiscoveryClientRouteDefinitionLocator")
    RouteRefresher rollcallRouteRefresher(Rollcall rollcall, ApplicationEventPublisher events) {
        return new RouteRefresher(rollcall, events);
    }
}
