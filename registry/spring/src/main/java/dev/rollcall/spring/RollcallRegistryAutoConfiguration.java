package dev.rollcall.spring;

import dev.rollcall.client.Rollcall;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.cloud.client.discovery.health.DiscoveryHealthIndicator;
import org.springframework.cloud.client.serviceregistry.AutoServiceRegistration;
import org.springframework.cloud.client.serviceregistry.Registration;
import org.springframework.cloud.client.serviceregistry.RegistrationLifecycle;
import org.springframework.cloud.client.serviceregistry.ServiceRegistry;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;

/**
 * Provides the beans and events that Spring Cloud expects of a registry. Spring Cloud allows one of each, so those of another
 * registry in the same application take precedence.
 */
@AutoConfiguration(
        after = RollcallDiscoveryAutoConfiguration.class,
        afterName = {
            "org.springframework.cloud.client.CommonsClientAutoConfiguration",
            "org.springframework.cloud.netflix.eureka.EurekaClientAutoConfiguration",
            "org.springframework.cloud.consul.serviceregistry.ConsulAutoServiceRegistrationAutoConfiguration",
            "org.springframework.cloud.zookeeper.serviceregistry.ZookeeperAutoServiceRegistrationAutoConfiguration",
            "com.alibaba.cloud.nacos.registry.NacosServiceRegistryAutoConfiguration"
        },
        beforeName = "org.springframework.cloud.client.serviceregistry.ServiceRegistryAutoConfiguration")
@ConditionalOnClass(ServiceRegistry.class)
@ConditionalOnBean(RollcallDiscoveryAutoConfiguration.class)
@Lazy(false)
public class RollcallRegistryAutoConfiguration {
    @Bean
    @ConditionalOnMissingBean(ServiceRegistry.class)
    ServiceRegistry<Registration> rollcallServiceRegistry(Rollcall rollcall) {
        return new RollcallServiceRegistry(rollcall);
    }

    @Bean
    @ConditionalOnBean(AutoRegistration.class)
    @ConditionalOnMissingBean
    Registration rollcallCloudRegistration(AutoRegistration own) {
        return new CloudRegistration(own);
    }

    @Bean
    @ConditionalOnBean(AutoRegistration.class)
    @ConditionalOnMissingBean(AutoServiceRegistration.class)
    RegistrationEvents rollcallRegistrationEvents(
            AutoRegistration own,
            ObjectProvider<RegistrationLifecycle<Registration>> hooks,
            ApplicationContext context) {
        return new RegistrationEvents(new CloudRegistration(own), hooks, context);
    }

    @Bean
    @ConditionalOnBean(AutoRegistration.class)
    static Pauses rollcallPauses(ApplicationContext context) {
        return new Pauses(context);
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnBean(value = AutoRegistration.class, name = "discoveryClientHealthIndicator")
    static class WithActuator {
        @Bean
        DiscoveryHealthIndicator rollcallRegistrationHealth(AutoRegistration own) {
            return new RegistrationHealth(own).indicator();
        }
    }
}
