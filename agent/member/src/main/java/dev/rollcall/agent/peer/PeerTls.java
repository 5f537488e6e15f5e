package dev.rollcall.agent.peer;

import dev.rollcall.agent.base.HttpUrl;
import dev.rollcall.agent.tls.CertificateNames;
import dev.rollcall.agent.tls.TlsCredentials;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.net.ConnectOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.SocketAddress;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** Encrypts and verifies connections between members whose URL is https. */
public final class PeerTls {
    private static final String MISSING = " needs a certificate: add --peer-cert-file and --peer-key-file";

    private final @Nullable TlsCredentials credentials;
    private final boolean checksAddresses;
    private final Supplier<Stream<HttpUrl>> memberUrls;

    /**
     * Creates the settings of a member.
     *
     * @param credentials null if it only has http URLs
     * @param checksAddresses whether the address of a connecting member has to match its certificate
     */
    public PeerTls(@Nullable TlsCredentials credentials, boolean checksAddresses) {
        this(credentials, checksAddresses, Stream::empty);
    }

    /**
     * Creates the settings of a member that accepts connections.
     *
     * @param memberUrls peer URLs of the members that may connect; called on a worker thread
     */
    public PeerTls(
            @Nullable TlsCredentials credentials, boolean checksAddresses, Supplier<Stream<HttpUrl>> memberUrls) {
        this.credentials = credentials;
        this.checksAddresses = checksAddresses;
        this.memberUrls = memberUrls;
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
        TlsCredentials own = credentials;
        return own == null
                ? Future.failedFuture(url + MISSING)
                : client.connect(new ConnectOptions()
                        .setRemoteAddress(address)
                        .setHost(url.host())
                        .setPort(url.port())
                        .setSsl(true)
                        .setSslOptions(own.clientOptions()));
    }

    /** Starts TLS on a connected blocking socket. */
    Socket connected(Socket socket, HttpUrl url) throws IOException {
        if (!url.tls()) {
            return socket;
        }
        TlsCredentials own = credentials;
        if (own == null) {
            throw new IOException(url + MISSING);
        }
        SSLSocket secure =
                (SSLSocket) own.clientContext().getSocketFactory().createSocket(socket, url.host(), url.port(), true);
        SSLParameters parameters = secure.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        secure.setSSLParameters(parameters);
        secure.startHandshake();
        return secure;
    }

    /** Completes when a connecting member has proved its identity. Nothing is read from the socket before. */
    Future<Void> accept(Vertx vertx, NetSocket socket) {
        TlsCredentials own = credentials;
        if (own == null) {
            return Future.failedFuture("no certificate");
        }
        return socket.upgradeToSsl(own.serverOptions()).compose(v -> {
            X509Certificate certificate = certificate(socket);
            return certificate == null || !checksAddresses
                    ? Future.succeededFuture()
                    : vertx.executeBlocking(
                            () -> {
                                requireAddress(
                                        certificate, socket.remoteAddress().hostAddress());
                                return null;
                            },
                            false);
        });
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
        if ((names.isEmpty() && addresses.isEmpty())
                || CertificateNames.isValidFor(certificate, address)
                || names.stream().anyMatch(name -> resolvesTo(name, address))
                || memberUrls
                        .get()
                        .map(HttpUrl::host)
                        .distinct()
                        .anyMatch(
                                host -> CertificateNames.isValidFor(certificate, host) && resolvesTo(host, address))) {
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
            for (InetAddress found : InetAddress.getAllByName(name)) {
                if (found.getHostAddress().equals(address)) {
                    return true;
                }
            }
        } catch (UnknownHostException e) {
            // Another name may match.
        }
        return false;
    }
}
