package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import com.google.protobuf.MessageLite;
import dev.rollcall.agent.store.etcd.serving.ReadWorkers;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.call.TokenFormats;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.AuthorityRecord;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.EnrollCommand;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Holding;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.RenewCommand;
import dev.rollcall.storage.api.RenewRequest;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.Roster;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.apply.CommandResult;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.Principal;
import dev.rollcall.storage.auth.TrustState;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.Future;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The methods of the Trust service with which a holder enrolls its key and gets certificates. */
public final class Enrollments {
    /** Limit of running and queued signatures; more are refused. */
    private static final int SIGNATURES_MAX = 1_000;

    /** A renewal waits so long for its record, and succeeds without it. */
    private static final long RECORD_MS = 2_000;

    private static final int SUFFIX_CHARACTERS = 6;

    private final SharedComponents shared;
    private final ReadWorkers signers;
    private final Guesses guesses;

    public Enrollments(SharedComponents shared) {
        this.shared = shared;
        this.signers = new ReadWorkers(
                shared.runtime(),
                "certificates",
                1,
                SIGNATURES_MAX,
                shared.limits().requestTimeoutMs(),
                0);
        this.guesses = new Guesses(shared.runtime()::nanoTime);
    }

    private TrustState trust() {
        return shared.access().state().trust();
    }

    public Future<byte[]> found(EnrollRequest request, CallContext context) {
        if (!context.isInternal()) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
        long seconds = Issuer.life(request.getCertificateSeconds(), Issuer.DEFAULT_SECONDS);
        List<Role> services = Holders.rolesOf(request.getServicesList());
        Invitation rights = Invitation.newBuilder()
                .setKind(HolderKind.VOTER)
                .addAllRoles(Holders.names(services))
                .build();
        long cluster = shared.runtime().random().nextLong();
        return signers.run(share -> Issuer.authority(
                        null, cluster, seconds, shared.runtime().currentTimeMillis()))
                .compose(first -> {
                    AuthorityRecord issuing = trust().hasAuthority() ? trust().current() : first;
                    Holding holding = holding(issuing, false, "");
                    EnrollCommand.Builder command = Holders.command(
                                    rights, Holders.name(request.getName()), request.getPublicKey(), holding)
                            .setAuthority(first)
                            .setEnablesAuthentication(shared.store().kv().revision() <= 1
                                    && shared.store().members().rows().size() == 1)
                            .addAllRoles(services)
                            .addRoles(Roles.ofVoters())
                            .addRoles(Role.newBuilder().setName(ByteString.copyFromUtf8(AuthState.ROOT)))
                            .addLastingUsers(Holders.user(AuthState.ROOT, List.of(AuthState.ROOT)))
                            .addLastingUsers(Holders.user(TokenFormats.VOTER_USER, List.of(TokenFormats.VOTER_USER)));
                    return propose(CommandKind.FOUND, command.build(), Principal.ANONYMOUS, shared.timeoutMs(context));
                })
                .compose(enrolled -> firstCertificate(request));
    }

    public Future<byte[]> enroll(EnrollRequest request, CallContext context) {
        String fingerprint = provenKey(context);
        var unused = Issuer.publicKey(request.getPublicKey());
        if (!fingerprint.equals(HolderKey.fingerprint(request.getPublicKey().toByteArray()))) {
            throw TrustErrors.refusal("the public key is not that of the connection");
        }
        if (request.hasGranted() && !context.isInternal()) {
            throw EtcdError.PERMISSION_DENIED.exception();
        }
        if (!request.getAccountToken().isEmpty()) {
            throw TrustErrors.refusal("this voter admits no pods: give it --service-accounts-file");
        }
        return shared.awaitReadIndex(context)
                .compose(current -> {
                    Invitation granted = request.getGranted().getInvitation();
                    String id = request.hasGranted()
                            ? granted.getId()
                            : HexFormat.of()
                                    .formatHex(request.getInvitation().getId().toByteArray());
                    Enrollment known = trust().enrollments().get(fingerprint);
                    // A host that was killed during its join completes it, whatever has become of the invitation.
                    return known != null
                                    && !id.isEmpty()
                                    && known.getInvitation().equals(id)
                            ? Future.succeededFuture()
                            : admit(
                                    request.hasGranted() ? granted : verified(id, request.getInvitation(), context),
                                    request,
                                    context);
                })
                .compose(enrolled -> firstCertificate(request));
    }

    /** Returns the fingerprint of a caller that holds its key itself. */
    private static String provenKey(CallContext context) {
        String name = context.commonName();

        if (name == null || !UserNames.isFingerprint(name)) {
            throw new EtcdException(
                    GrpcStatus.UNAUTHENTICATED,
                    "rollcall: joining and renewing need a key, on a connection to a voter of a cluster that --init has founded");
        }
        return name;
    }

    private Invitation verified(String id, InvitationText text, CallContext context) {
        if (text.getCluster() != trust().current().getCluster()) {
            throw TrustErrors.refusal("this invitation is of another cluster");
        }
        Invitation stored = trust().invitations().get(id);
        byte[] hash = Sha256.create().digest(text.getSecret().toByteArray());
        if (!guesses.attempt(
                hostOf(context),
                () -> stored != null
                        && MessageDigest.isEqual(hash, stored.getHash().toByteArray()))) {
            throw TrustErrors.unknownInvitation();
        }
        return trust().usable(id, shared.runtime().currentTimeMillis());
    }

    private Future<CommandResult> admit(Invitation invitation, EnrollRequest request, CallContext context) {
        boolean named = !invitation.getName().isEmpty();
        if (named && request.getNameGiven() && !invitation.getName().equals(request.getName())) {
            throw TrustErrors.refusal(
                    "this invitation is for the name " + invitation.getName() + ": change or remove --name");
        }
        String name = named ? invitation.getName() : Holders.name(request.getName());
        Holding holding = holding(trust().current(), invitation.getEphemeral(), hostOf(context));
        Function<String, Future<CommandResult>> enrollAs = chosen -> propose(
                CommandKind.ENROLL,
                Holders.command(invitation, chosen, request.getPublicKey(), holding)
                        .addAllRoles(request.getGranted().getRolesList())
                        .build(),
                Principal.ANONYMOUS.provenAt(context.remote()),
                shared.timeoutMs(context));
        return enrollAs.apply(name).recover(cause -> {
            if (!(cause instanceof EtcdException error) || error.code() != GrpcStatus.ALREADY_EXISTS) {
                return Future.failedFuture(cause);
            }
            // An ephemeral host comes back with a new key, while its last one is still enrolled.
            String key = provenKey(context);
            return invitation.getEphemeral() && !named
                    ? enrollAs.apply(name + "-" + key.substring(key.length() - SUFFIX_CHARACTERS))
                    : Future.failedFuture(TrustErrors.refusal("another host has the name " + name
                            + ": choose another --name. If this one replaces it, use the invitation of '"
                            + Holders.inviteAgain(invitation, name) + "'"));
        });
    }

    private Holding holding(AuthorityRecord authority, boolean ephemeral, String address) {
        return Holding.newBuilder()
                .setAuthority(authority.getNumber())
                .setExpiresMs(shared.runtime().currentTimeMillis() + Issuer.lifeMs(authority, ephemeral))
                .setAddress(address)
                .build();
    }

    private Future<byte[]> firstCertificate(EnrollRequest request) {
        TrustState trust = trust();
        Enrollment holder =
                trust.enrolled(HolderKey.fingerprint(request.getPublicKey().toByteArray()));
        Holding holding = holding(
                trust.current(), holder.getEphemeral(), holder.getHolding().getAddress());
        return signers.run(share -> Issuer.chain(trust, holder, holding, request.getHostsList()))
                .map(chain -> shared.response(
                        response(trust, holder, holding).setChain(chain).build()));
    }

    /** A member that knows less than the caller has to catch up first. It stays behind only after a restore. */
    public Future<byte[]> renew(RenewRequest request, CallContext context) {
        String fingerprint = provenKey(context);
        return request.getVersion() > trust().version()
                ? shared.awaitReadIndex(context).compose(current -> renew(fingerprint, request, context))
                : renew(fingerprint, request, context);
    }

    private Future<byte[]> renew(String fingerprint, RenewRequest request, CallContext context) {
        TrustState trust = trust();
        Enrollment holder = trust.enrolled(fingerprint);
        Holding held = request.getHolding();
        // A voter calls its own member, and the others only for their roster.
        String address = holder.getKind() == HolderKind.VOTER ? ownHost(holder) : hostOf(context);
        Holding fresh = holding(trust.current(), holder.getEphemeral(), address);
        long lifeMs = Issuer.lifeMs(trust.current(), holder.getEphemeral());
        boolean due = request.getReissue()
                || held.getAuthority() != fresh.getAuthority()
                || Math.abs(fresh.getExpiresMs() - held.getExpiresMs()) > lifeMs / 2
                || (holder.getKind() == HolderKind.HOST && !address.equals(held.getAddress()));
        Holding holding = fresh.toBuilder()
                .setExpiresMs(due ? fresh.getExpiresMs() : held.getExpiresMs())
                .setRun(held.getRun())
                .setOutsideKey(holder.getKind() == HolderKind.VOTER ? held.getOutsideKey() : "")
                .build();
        Future<String> chain = due
                ? signers.run(share -> Issuer.chain(trust, holder, holding, request.getHostsList()))
                : Future.succeededFuture("");
        return chain.compose(issued -> record(
                        holder,
                        holding,
                        request.getContinued(),
                        response(trust, holder, holding).setChain(issued)))
                .map(response -> shared.response(response.build()));
    }

    private String ownHost(Enrollment voter) {
        return shared.store().members().rows().stream()
                .filter(row -> row.name().equals(voter.getName()))
                .flatMap(row -> row.peerUrls().stream())
                .map(url -> HttpUrl.of(url).host())
                .findFirst()
                .orElse(voter.getHolding().getAddress());
    }

    private Future<CertificateResponse.Builder> record(
            Enrollment holder, Holding holding, boolean continued, CertificateResponse.Builder response) {
        if (holding.equals(holder.getHolding()) || !response.getHasLeader()) {
            return Future.succeededFuture(response.setRecorded(holding.equals(holder.getHolding())));
        }
        RenewCommand command = RenewCommand.newBuilder()
                .setHolding(holding)
                .setContinued(continued)
                .build();
        Principal key = shared.access().state().principal(holder.getFingerprint(), Principal.ANY_REVISION);
        return propose(CommandKind.RENEW, command, key, RECORD_MS)
                .map(result -> {
                    Enrollment copied = (Enrollment) Objects.requireNonNull(result.response());
                    return response.setRecorded(true).setCopyAddress(copied.getCopyAddress());
                })
                .recover(cause ->
                        TrustErrors.isRevoked(cause) ? Future.failedFuture(cause) : Future.succeededFuture(response));
    }

    private CertificateResponse.Builder response(TrustState trust, Enrollment holder, Holding holding) {
        Roster.Builder roster = Roster.newBuilder()
                .setCluster(trust.current().getCluster())
                .setVersion(trust.version())
                .setAuthorities(trust.authorities().descendingMap().values().stream()
                        .filter(each -> !each.getRetired())
                        .map(AuthorityRecord::getCertificate)
                        .collect(Collectors.joining()))
                .addAllVoters(TrustService.voters(shared))
                .addAllOutsideKeys(TrustService.outsideKeys(trust))
                .setWithoutAuthentication(!shared.access().state().enabled())
                .setCertificateSeconds(Issuer.lifeMs(trust.current(), holder.getEphemeral()) / 1_000);
        if (holder.getKind() == HolderKind.VOTER) {
            trust.voters().forEach(voter -> roster.addVoterFingerprints(voter.getFingerprint()));
            roster.setHasMembersWithoutKey(shared.store().members().rows().stream()
                    .anyMatch(row -> row.started()
                            && trust.voters().stream()
                                    .noneMatch(voter -> voter.getName().equals(row.name()))));
        }
        return CertificateResponse.newBuilder()
                .setEnrollment(holder.toBuilder().setHolding(holding))
                .setRoster(roster)
                .setHasLeader(shared.member().info().soft().leader() != 0);
    }

    private Future<CommandResult> propose(CommandKind kind, MessageLite command, Principal principal, long timeoutMs) {
        return shared.member()
                .proposer()
                .propose(kind, command.toByteArray(), principal, timeoutMs)
                .compose(result ->
                        result.error() == null ? Future.succeededFuture(result) : Future.failedFuture(result.error()));
    }

    /** Returns the address of the caller without its port. */
    private static String hostOf(CallContext context) {
        String remote = context.remote();
        return remote.substring(0, Math.max(0, remote.lastIndexOf(':'))).replaceAll("[\\[\\]]|%.*", "");
    }
}
