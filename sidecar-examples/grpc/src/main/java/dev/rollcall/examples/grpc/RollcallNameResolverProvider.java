package dev.rollcall.examples.grpc;

import io.etcd.jetcd.Client;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import java.net.URI;
import org.jspecify.annotations.Nullable;

/**
 * Lets gRPC channels find services by name, through any agent or member.
 *
 * <pre>{@code
 * ManagedChannel channel = Grpc.newChannelBuilder("rollcall://127.0.0.1:2379/orders", InsecureChannelCredentials.create())
 *         .defaultLoadBalancingPolicy("round_robin")
 *         .build();
 * }</pre>
 *
 * <p>gRPC finds this class through {@code META-INF/services/io.grpc.NameResolverProvider}. It reads the keys of etcd's gRPC
 * naming, so it also works with services that other programs register in etcd in this form.
 *
 * @deprecated use {@code xds:///}, as {@link XdsExample} does. It also obeys weights, zones and protection
 */
@Deprecated(since = "0.2.0")
public final class RollcallNameResolverProvider extends NameResolverProvider {

    private static final String SCHEME = "rollcall";

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args arguments) {
        if (!SCHEME.equals(target.getScheme())) {
            return null;
        }
        String path = target.getPath();
        if (target.getAuthority() == null || path == null || path.length() < 2) {
            throw new IllegalArgumentException("use rollcall://host:port/service instead of " + target);
        }
        Client etcd =
                Client.builder().endpoints("http://" + target.getAuthority()).build();
        return new RollcallNameResolver(etcd, path.substring(1), arguments);
    }

    @Override
    public String getDefaultScheme() {
        return SCHEME;
    }

    @Override
    protected boolean isAvailable() {
        return true;
    }

    /** Below the default of 5, so that targets without a scheme are still resolved with DNS. */
    @Override
    protected int priority() {
        return 4;
    }
}
