package dev.rollcall.agent.store.peer;

import dev.rollcall.agent.transport.tls.CertificateNames;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.registry.platform.settings.HttpUrl;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/**
 * Encrypts and verifies connections between members whose URL is https.
 *
 * @param credentials null if this member only has http URLs
 * @param checksAddresses whether the address of a connecting member has to match its certificate
 * @param memberUrls peer URLs of the members that may connect; called on a worker thread
 */
public record PeerTls(
        @Nullable TlsCredentials credentials, boolean checksAddresses, Supplier<Stream<HttpUrl>> memberUrls) {
    private static final String MISSING = " needs a certificate: add --peer-cert-file and --peer-key-file";

    /** Creates the settings of a member that accepts no connections. */
    public PeerTls(@Nullable TlsCredentials credentials, boolean checksAddresses) {
        this(credentials, checksAddresses, Stream::empty);
    }

    /** Why this member must not listen at a URL; null if it may. */
    @Nullable
    String refusal(HttpUrl url) {
        return url.tls() && credentials == null ? url + MISSING : null;
    }

    /**
     * Whether connections at a URL are neither encrypted nor verified although there is a certificate for them. This is so
     * while the members of a running cluster change to TLS one after the other.
     */
    boolean isUnused(HttpUrl url) {
        return !url.tls() && credentials != null;
    }

    /** Connects to another member. Fails if it cannot prove that it is the host in the URL. */
    Future<NetSocket> connect(NetClient client, SocketAddress address, HttpUrl url) {
        if (!url.tls()) {
            return client.connect(address);
        }
        if (credentials == null) {
            return Future.failedFuture(url + MISSING);
        }
        return client.connect(new ConnectOptions()
                .setHost(url.host())
                .setPort(url.port())
                .setRemoteAddress(address)
                .setSsl(true)
                .setSslOptions(credentials.clientOptions()));
    }

    /** Starts TLS on a connected blocking socket. */
    Socket connected(Socket socket, HttpUrl url) throws IOException {
        if (!url.tls()) {
            return socket;
        }
        if (credentials == null) {
            throw new IOException(url + MISSING);
        }
        SSLSocket secure = (SSLSocket)
                credentials.clientContext().getSocketFactory().createSocket(socket, url.host(), url.port(), true);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        secure.setSSLParameters(parameters);
        secure.startHandshake();
        return secure;
    }

    /**
     * Completes when a connecting member has proved its identity. Nothing is read from the socket before.
     *
     * @param protocols the result of {@link PeerKind#protocols}
     */
    Future<Void> accept(Vertx vertx, NetSocket socket, List<String> protocols) {
        if (credentials == null) {
            return Future.failedFuture("no certificate");
        }
        ServerSSLOptions options = credentials.serverOptions().copy();
        options.setUseAlpn(true).setApplicationLayerProtocols(protocols);
        return socket.upgradeToSsl(options).compose(v -> {
            X509Certificate certificate = certificate(socket);
            if (certificate == null || !checksAddresses) {
                return Future.succeededFuture();
            }
            Callable<Void> check = () -> {
                requireAddress(certificate, socket.remoteAddress().hostAddress());
                return null;
            };
            return vertx.executeBlocking(check, false);
        });
    }

    /** Closes an accepted connection when the key of its member is revoked. Returns the task to run when it has closed. */
    Runnable closeWhenRevoked(NetSocket socket) {
        return credentials != null && credentials.isOfCluster()
                ? credentials.closeWhenRevoked(socket.sslSession(), socket::close)
                : () -> {};
    }

    private static @Nullable X509Certificate certificate(NetSocket socket) {
        try {
            return socket.peerCertificates().get(0) instanceof X509Certificate first ? first : null;
        } catch (SSLPeerUnverifiedException withoutCertificate) {
            return null;
        }
    }

    /**
     * Requires that an address is in a certificate, directly or by a host name, unless it has neither.
     *
     * <p>etcd compares a wildcard only with the reverse name of the address. In Kubernetes that name has the cluster domain
     * appended and may be that of another Service, so names that the wildcard covers are resolved too.
     */
    private void requireAddress(X509Certificate certificate, String address) throws IOException {
        List<String> names = CertificateNames.dnsNames(certificate);
        List<String> addresses = CertificateNames.ipAddresses(certificate);
        Predicate<String> provesAddress =
                name -> CertificateNames.isValidFor(certificate, name) && resolvesTo(name, address);
        if ((names.isEmpty() && addresses.isEmpty())
                || CertificateNames.isValidFor(certificate, address)
                || names.stream().anyMatch(name -> resolvesTo(name, address))
                || memberUrls.get().map(HttpUrl::host).distinct().anyMatch(provesAddress)) {
            return;
        }
        String host = InetAddress.getByName(address).getCanonicalHostName();
        String label = host.replaceFirst("\\..*", "");
        if (names.stream()
                .noneMatch(name -> CertificateNames.matches(name, host)
                        || (name.startsWith("*.") && resolvesTo(label + name.substring(1), address)))) {
            throw new IOException("its certificate is for " + names + " " + addresses + " and not for its address "
                    + address + " (" + host + "); behind NAT, use --peer-skip-client-san-verification");
        }
    }

    private static boolean resolvesTo(String name, String address) {
        if (name.startsWith("*.")) {
            return false;
        }
        try {
            return Stream.of(InetAddress.getAllByName(name))
                    .map(InetAddress::getHostAddress)
                    .anyMatch(address::equals);
        } catch (UnknownHostException e) {
            return false; // another name may match
        }
    }
}
