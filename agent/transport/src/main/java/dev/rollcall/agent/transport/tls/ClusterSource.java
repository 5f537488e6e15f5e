package dev.rollcall.agent.transport.tls;

import io.vertx.core.http.ClientAuth;
import java.io.IOException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Provides the certificates of a holder in a cluster. While that moves from an outside authority, a voter keeps presenting the
 * certificates of its files to clients, and to members until all have enrolled their keys.
 */
final class ClusterSource implements LoadedTls.Source {
    private final TlsSettings settings;
    private final ClusterTls.Use use;
    private final Supplier<ClusterTls> holder;
    private final Supplier<@Nullable LoadedTls> files;
    private final @Nullable CertificateVerifier outside;
    private List<@Nullable Object> applied = List.of();

    ClusterSource(
            TlsSettings settings,
            ClusterTls.Use use,
            Supplier<ClusterTls> holder,
            Supplier<@Nullable LoadedTls> files,
            @Nullable CertificateVerifier outside) {
        this.settings = settings;
        this.use = use;
        this.holder = holder;
        this.files = files;
        this.outside = outside;
    }

    @Override
    public LoadedTls load(@Nullable LoadedTls current) throws IOException {
        ClusterTls now = holder.get();
        LoadedTls ofFiles = files.get();
        List<@Nullable Object> inputs = Arrays.asList(now, ofFiles);
        if (current != null && inputs.equals(applied)) {
            return current;
        }
        KeyEntry own = now.key().with(now.chain());
        List<X509Certificate> issuers =
                new ArrayList<>(own.chain().subList(1, own.chain().size()));
        KeyEntry server = use == ClusterTls.Use.TO_VOTERS ? null : own;
        KeyEntry client = own;
        if (ofFiles != null && outside != null) {
            issuers.addAll(List.of(outside.getAcceptedIssuers()));
            if (use != ClusterTls.Use.PEERS || !now.allMembersEnrolled()) {
                server = ofFiles.server();
                client = ofFiles.client();
            }
        }
        Trust trust = new Trust(new ClusterVerifier(now, use, issuers, outside), Set.of(), Instant.MAX);
        ClientAuth clients = use == ClusterTls.Use.PEERS ? ClientAuth.REQUIRED : ClientAuth.REQUEST;
        LoadedTls next = LoadedTls.of(settings, Map.of(), server, client, trust, clients);
        applied = inputs;
        return next;
    }
}
