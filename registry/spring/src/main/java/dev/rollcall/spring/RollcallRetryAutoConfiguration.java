package dev.rollcall.spring;

import io.netty.channel.ChannelOption;
import java.util.function.Supplier;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnExpression;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;
import org.springframework.cloud.client.loadbalancer.reactive.LoadBalancerClientRequestTransformer;
import org.springframework.cloud.client.loadbalancer.reactive.ReactorLoadBalancerExchangeFilterFunction;
import org.springframework.cloud.gateway.config.HttpClientProperties;
import org.springframework.cloud.gateway.filter.GlobalFilter;
import org.springframework.cloud.gateway.server.mvc.filter.HttpHeadersFilter.RequestHttpHeadersFilter;
import org.springframework.cloud.gateway.server.mvc.filter.HttpHeadersFilter.ResponseHttpHeadersFilter;
import org.springframework.cloud.gateway.server.mvc.handler.ProxyExchange;
import org.springframework.cloud.gateway.server.mvc.handler.ProxyExchangeHandlerFunction;
import org.springframework.cloud.loadbalancer.support.LoadBalancerClientFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.function.SingletonSupplier;
import org.springframework.web.client.RestTemplate;
import org.springframework.web.reactive.function.client.WebClient;
import reactor.netty.http.client.HttpClient;

/** Adds retries to the load-balanced clients and gateways on the class path, unless the application has beans of its own. */
@AutoConfiguration(
        after = RollcallDiscoveryAutoConfiguration.class,
        afterName = "org.springframework.cloud.loadbalancer.config.LoadBalancerAutoConfiguration",
        beforeName = {
            "org.springframework.cloud.loadbalancer.config.BlockingLoadBalancerClientAutoConfiguration",
            "org.springframework.cloud.client.loadbalancer.reactive.ReactorLoadBalancerClientAutoConfiguration",
            "org.springframework.cloud.gateway.server.mvc.GatewayServerMvcAutoConfiguration"
        })
@ConditionalOnClass(LoadBalancerClientFactory.class)
@ConditionalOnExpression("${rollcall.resilience:true}")
@ConditionalOnBean({RollcallDiscoveryAutoConfiguration.class, LoadBalancerClientFactory.class})
public class RollcallRetryAutoConfiguration {
    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(RestTemplate.class)
    static class BlockingClients {
        @Bean
        @ConditionalOnMissingBean
        LoadBalancerClient blockingLoadBalancerClient(LoadBalancerClientFactory balancers) {
            return new BlockingClientRetries(balancers);
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(WebClient.class)
    @ConditionalOnProperty(
            name = "spring.cloud.loadbalancer.retry.enabled",
            havingValue = "false",
            matchIfMissing = true)
    static class WebClients {
        @Bean
        @ConditionalOnMissingBean
        ReactorLoadBalancerExchangeFilterFunction loadBalancerExchangeFilterFunction(
                LoadBalancerClientFactory balancers,
                ObjectProvider<LoadBalancerClientRequestTransformer> transformers) {
            return new WebClientRetries(balancers, transformers.orderedStream().toList());
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass({GlobalFilter.class, HttpClient.class})
    static class WebFluxGateway {
        @Bean
        WebFluxGatewayRetries rollcallGatewayRetries(
                LoadBalancerClientFactory balancers,
                ObjectProvider<HttpClientProperties> properties,
                ObjectProvider<HttpClient> clients) {
            boolean inProperties = properties.stream().anyMatch(own -> own.getConnectTimeout() != null);
            boolean inClient = clients.stream()
                    .map(HttpClient::configuration)
                    .anyMatch(own -> own.hasProxy() || own.options().containsKey(ChannelOption.CONNECT_TIMEOUT_MILLIS));
            return new WebFluxGatewayRetries(balancers, inProperties || inClient);
        }

        @Bean
        GlobalFilter rollcallProbeSwitch(WebFluxGatewayRetries retries) {
            return retries.probeSwitch();
        }
    }

    @Configuration(proxyBeanMethods = false)
    @ConditionalOnClass(ProxyExchangeHandlerFunction.class)
    static class MvcGateway {
        /** Spring defines the exchange after this class, and only if the gateway is enabled. */
        @Bean
        @ConditionalOnMissingBean({ProxyExchangeHandlerFunction.class, ProxyExchange.class})
        MvcGatewayRetries proxyExchangeHandlerFunction(
                LoadBalancerClientFactory balancers,
                ObjectProvider<ProxyExchange> exchanges,
                ObjectProvider<RequestHttpHeadersFilter> requestFilters,
                ObjectProvider<ResponseHttpHeadersFilter> responseFilters) {
            Supplier<ProxyExchange> exchange = SingletonSupplier.of(() -> exchanges.getObject());
            return new MvcGatewayRetries(
                    balancers, request -> exchange.get().exchange(request), requestFilters, responseFilters);
        }
    }
}
