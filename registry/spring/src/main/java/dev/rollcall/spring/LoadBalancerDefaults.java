package dev.rollcall.spring;

import dev.rollcall.client.Rollcall;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.cloud.client.discovery.DiscoveryClient;
import org.springframework.cloud.client.discovery.composite.CompositeDiscoveryClient;
import org.springframework.cloud.loadbalancer.annotation.LoadBalancerClientConfiguration;
import org.springframework.cloud.loadbalancer.cache.LoadBalancerCacheManager;
import org.springframework.cloud.loadbalancer.core.DiscoveryClientServiceInstanceListSupplier;
import org.springframework.cloud.loadbalancer.core.ServiceInstanceListSupplier;
import org.springframework.core.env.Environment;
import org.springframework.core.type.MethodMetadata;

/**
 * Replaces Spring's default supplier and its round robin in the context of one load balancer.
 *
 * <p>Spring defines these two beans only if the application has configured no others, so the application's beans always
 * win. Conditional beans could not ensure that, because Spring reads default configurations in no defined order.
 */
final class LoadBalancerDefaults implements BeanFactoryPostProcessor {
    @Override
    public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
        beans.addBeanPostProcessor(new BeanPostProcessor() {
            @Override
            public Object postProcessAfterInitialization(Object bean, String name) {
                return bean instanceof ServiceInstanceListSupplier chain && RefreshedSupplier.isNeededBy(chain)
                        ? new RefreshedSupplier(
                                chain,
                                new Lookups(beans.getBean(Rollcall.class)),
                                beans.getBeanProvider(LoadBalancerCacheManager.class))
                        : bean;
            }
        });
        Environment environment = beans.getBean(Environment.class);
        RollcallProperties properties = beans.getBean(RollcallProperties.class);
        Supplier<RollcallLoadBalancer> balancer = () -> new RollcallLoadBalancer(
                beans.getBean(ServiceInstanceListSupplier.class), properties.effectiveZone(environment));
        if (replaceDefault(beans, "discoveryClientServiceInstanceListSupplier", () -> supplier(beans, environment))
                && replaceDefault(beans, "reactorServiceInstanceLoadBalancer", balancer)
                && properties.resilience()) {
            // Without the outcomes nothing is ejected, so the standby is never used either.
            beans.registerSingleton("rollcallOutcomes", new OutcomeReporter());
        }
    }

    private static ServiceInstanceListSupplier supplier(ListableBeanFactory beans, Environment environment) {
        List<DiscoveryClient> others =
                new ArrayList<>(BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, DiscoveryClient.class)
                        .values());
        others.removeIf(
                client -> client instanceof RollcallDiscoveryClient || client instanceof CompositeDiscoveryClient);
        return new PushedInstanceSupplier(
                new Lookups(beans.getBean(Rollcall.class)),
                new DiscoveryClientServiceInstanceListSupplier(new CompositeDiscoveryClient(others), environment));
    }

    /** Returns false if Spring has not defined the bean. Applications often give their own beans the same name. */
    private static boolean replaceDefault(ConfigurableListableBeanFactory beans, String name, Supplier<?> replacement) {
        if (beans.containsBeanDefinition(name)
                && beans.getBeanDefinition(name) instanceof RootBeanDefinition definition
                && definition.getSource() instanceof MethodMetadata method
                && method.getDeclaringClassName().startsWith(LoadBalancerClientConfiguration.class.getName())) {
            definition.setInstanceSupplier(replacement);
            return true;
        }
        return false;
    }
}
