package dev.rollcall.registry.resolver;

import dev.rollcall.client.balance.Retries;
import io.vertx.core.Future;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientBuilder;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.RequestOptions;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.SocketAddress;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Builds clients that try further endpoints when a request to a service gets no connection, and that give it a Host header.
 *
 * <p>Vert.x has no hook for that, so the builder and its clients are proxies. A class of ours would lack the methods that minor
 * versions add, and the interfaces to which {@code WebClient} and {@code HttpProxy} cast a client.
 */
final class ServiceClientBuilder {
    private static final Object[] NO_ARGUMENTS = {};

    private final HttpClientBuilder builder;
    private final RollcallResolver resolver;

    /** The calls of the application. They are made in {@link #build}, where it is known whether the client retries. */
    private final List<Call> calls = new ArrayList<>();

    private boolean ownBalancer;
    private boolean ownResolver;

    private record Call(Method method, List<Object> arguments) {}

    private interface Handler {
        @Nullable
        Object call(Method method, Object[] arguments) throws ReflectiveOperationException;
    }

    private ServiceClientBuilder(HttpClientBuilder builder, RollcallResolver resolver) {
        this.builder = builder;
        this.resolver = resolver;
    }

    static HttpClientBuilder around(HttpClientBuilder builder, RollcallResolver resolver) {
        return (HttpClientBuilder) proxy(builder, new ServiceClientBuilder(builder, resolver)::configure);
    }

    private Object configure(Method method, Object[] arguments) throws ReflectiveOperationException {
        if (method.getName().equals("withLoadBalancer")) {
            ownBalancer = true;
        } else if (method.getName().equals("withAddressResolver")) {
            ownResolver = arguments[0] != resolver;
        } else if (method.getName().equals("build")) {
            return build();
        }
        if (!method.getReturnType().isInstance(builder)) {
            return method.invoke(builder, arguments);
        }
        calls.add(new Call(method, Arrays.asList(arguments)));
        return builder;
    }

    /** Makes the calls, and returns whether the client has the resolver's connect timeout. Only one that retries gets it. */
    private boolean applyCalls(boolean retrying) throws ReflectiveOperationException {
        builder.with(retrying ? withShortTimeout(new HttpClientOptions()) : new HttpClientOptions());
        boolean shortTimeout = retrying;
        for (Call call : calls) {
            Object[] arguments = call.arguments.toArray();
            if (arguments.length == 1 && arguments[0] instanceof HttpClientOptions options) {
                shortTimeout = retrying && options.getConnectTimeout() == HttpClientOptions.DEFAULT_CONNECT_TIMEOUT;
                arguments[0] = shortTimeout ? withShortTimeout(options) : options;
            } else if (arguments.length == 1 && isConfig(call.method.getParameterTypes()[0])) {
                shortTimeout = false;
            }
            call.method.invoke(builder, arguments);
        }
        return shortTimeout;
    }

    private static HttpClientOptions withShortTimeout(HttpClientOptions options) {
        return new HttpClientOptions(options).setConnectTimeout(Retries.CONNECT_TIMEOUT_MS);
    }

    /** Whether this is the type that replaces the options in newer versions of Vert.x. */
    private static boolean isConfig(Class<?> type) {
        return type.getSimpleName().equals("HttpClientConfig");
    }

    private Object build() throws ReflectiveOperationException {
        boolean retrying = resolver.options.resilience() && !ownBalancer && !ownResolver;
        boolean shortTimeout = applyCalls(retrying);
        if (!ownResolver) {
            builder.withAddressResolver(retrying ? resolver.withStandby() : resolver);
        }
        HttpClient client = builder.build();
        return proxy(client, (method, arguments) -> {
            if (method.getName().equals("request")
                    && arguments.length == 1
                    && arguments[0] instanceof RequestOptions options
                    && options.getServer() instanceof ServiceAddress) {
                Future<HttpClientRequest> connected = retrying
                        ? new RetriedRequest(resolver, client, options, shortTimeout).connect(options)
                        : client.request(options);
                boolean hasAuthority = options.getHost() != null && options.getPort() != null;
                return hasAuthority ? connected : connected.map(ServiceClientBuilder::withAuthority);
            }
            return method.invoke(client, arguments);
        });
    }

    /** Vert.x 5.2 sends no Host header to a resolved address, and servers such as Tomcat reject that. */
    private static HttpClientRequest withAuthority(HttpClientRequest request) {
        SocketAddress remote = request.connection().remoteAddress();
        return remote == null
                ? request
                : request.authority(HostAndPort.create(RollcallOptions.bracketed(remote.host()), remote.port()));
    }

    /** Returns an object with the interfaces of the target. Fluent methods return that object instead of the target. */
    @SuppressWarnings("ReferenceEquality")
    private static Object proxy(Object target, Handler handler) {
        Class<?> type = target.getClass();
        return Proxy.newProxyInstance(type.getClassLoader(), type.getInterfaces(), (proxy, method, arguments) -> {
            if (method.getName().equals("equals")) {
                return proxy == arguments[0];
            }
            try {
                Object result = handler.call(method, Objects.requireNonNullElse(arguments, NO_ARGUMENTS));
                return result == target ? proxy : result;
            } catch (InvocationTargetException e) {
                throw e.getTargetException();
            }
        });
    }
}
