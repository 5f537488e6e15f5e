package dev.rollcall.agent.discovery.sites;

import dev.rollcall.agent.discovery.access.TokenBackend;
import dev.rollcall.agent.discovery.keyvalue.EtcdKeyValue;
import dev.rollcall.agent.storeclient.AuthenticatedBackend;
import dev.rollcall.agent.storeclient.ClientOptions;
import dev.rollcall.agent.storeclient.EtcdClient;
import dev.rollcall.agent.storeclient.Upstream;
import dev.rollcall.agent.transport.call.Backend;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.registry.core.imports.sites.SiteImporters;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.SiteLink;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Random;

/**
 * Connects to the store of another site. It uses only the addresses and the credentials of the link: the members may advertise
 * addresses that this site cannot reach, and the certificate of this agent is not meant for them.
 */
public record SiteConnector(Vertx vertx) {
    /** Certificates are parsed on a worker. */
    public Future<SiteImporters.Connection> connect(SiteLink link) {
        return vertx.executeBlocking(() -> options(link.secrets()), false).map(options -> {
            List<StoreEndpoint> endpoints =
                    link.join().stream().map(StoreEndpoint::parse).toList();
            Upstream upstream = new Upstream(vertx, endpoints, options, new Random());
            EtcdClient client = new EtcdClient(vertx, authenticated(upstream, link));
            boolean onThisHost = endpoints.stream().map(StoreEndpoint::host).allMatch(HostAddress::isLoopback);
            return new SiteImporters.Connection(
                    new EtcdKeyValue(client),
                    instance -> isReachable(instance, onThisHost),
                    () -> client.close().eventually(upstream::close));
        });
    }

    private static ClientOptions options(Map<String, String> secrets) throws IOException {
        String authorities = secrets.get("authorities");
        if (authorities != null) {
            HolderKey key = HolderKey.read(secrets.getOrDefault("key", "").getBytes(StandardCharsets.US_ASCII));
            ClusterTls enrolled = ClusterTls.trusting(key, authorities);
            return ClientOptions.DEFAULT.withTls(TlsCredentials.ofCluster(
                    "site", ClusterTls.Use.TO_VOTERS, TlsSettings.Protocols.DEFAULT, () -> enrolled, null));
        }
        TlsSettings.KeyFiles own = secrets.containsKey("cert") ? new TlsSettings.KeyFiles("cert", "key") : null;
        var files = new TlsSettings.Files(null, own, secrets.containsKey("cacert") ? "cacert" : null, null);
        var settings = new TlsSettings(files, TlsSettings.Verification.OF_SERVERS, TlsSettings.Protocols.DEFAULT);
        return ClientOptions.DEFAULT.withTls(
                files.equals(TlsSettings.Files.NONE) ? null : TlsCredentials.of("site", settings, secrets));
    }

    private static Backend authenticated(Backend store, SiteLink link) {
        Map<String, String> secrets = link.secrets();
        String user = secrets.get("user");
        return user == null
                ? new TokenBackend(store, Caller.AGENT.withToken(secrets.get("token")))
                : new AuthenticatedBackend(
                        store, user, () -> secrets.getOrDefault("password", ""), "the link to " + link);
    }

    /** A loopback address counts only if the whole site runs on this host. Behind a tunnel, its agents have other addresses. */
    private static boolean isReachable(ServiceInstance instance, boolean onThisHost) {
        String address = instance.address();
        String agent = instance.details().agentAddress();
        boolean ofItsHost = HostAddress.isLoopback(address) || address.equals("0.0.0.0") || address.equals("::");
        return !ofItsHost || (onThisHost && (agent.isEmpty() || HostAddress.isLoopback(agent)));
    }
}
