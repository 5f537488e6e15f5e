package dev.rollcall.agent.store.etcd.auth;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.store.etcd.serving.SharedComponents;
import dev.rollcall.agent.transport.call.CallContext;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Requests;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.AuditRecord;
import dev.rollcall.storage.api.AuditRequest;
import dev.rollcall.storage.api.AuditResponse;
import dev.rollcall.storage.api.AuthorityRecord;
import dev.rollcall.storage.api.DescribeResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.InviteCommand;
import dev.rollcall.storage.api.InviteRequest;
import dev.rollcall.storage.api.InviteResponse;
import dev.rollcall.storage.api.RevokeRequest;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.RotateCommand;
import dev.rollcall.storage.api.RotateRequest;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.api.UserNames;
import dev.rollcall.storage.apply.CommandKind;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.auth.TrustState;
import dev.rollcall.storage.files.Sha256;
import io.vertx.core.Future;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;

/** The methods of the Trust service for operators: invitations, revocations, rotations and the audit. */
public record TrustService(SharedComponents shared) {
    private static final int ID_BYTES = 6;
    private static final int SECRET_BYTES = 16;
    private static final long TTL_SECONDS_MAX = TimeUnit.DAYS.toSeconds(3_650);

    public Future<byte[]> call(EtcdMethod method, byte[] request, CallContext context) {
        shared.access().requireRoot(context);
        return shared.awaitReadIndex(context).compose(current -> {
            shared.access().requireRoot(context);
            TrustState trust = shared.access().state().trust();
            if (!trust.hasAuthority()) {
                throw TrustErrors.noAuthority();
            }
            return switch (method) {
                case INVITE -> invite(trust, Requests.parse(InviteRequest.parser(), request), context);
                case REVOKE -> revoke(trust, Requests.parse(RevokeRequest.parser(), request), context);
                case ROTATE -> rotate(trust, Requests.parse(RotateRequest.parser(), request), context);
                case DESCRIBE -> Future.succeededFuture(describe(trust));
                case AUDIT -> Future.succeededFuture(audit(Requests.parse(AuditRequest.parser(), request)));
                default -> throw new IllegalArgumentException(method + " is not for operators");
            };
        });
    }

    /** Returns the client addresses of the voters. */
    static List<String> voters(SharedComponents shared) {
        return shared.store().members().rows().stream()
                .filter(row -> row.role().votes())
                .flatMap(row -> row.clientUrls().stream())
                .map(HttpUrl::of)
                .map(HttpUrl::authority)
                .distinct()
                .toList();
    }

    static List<String> outsideKeys(TrustState trust) {
        return trust.voters().stream()
                .map(voter -> voter.getHolding().getOutsideKey())
                .filter(UserNames::isFingerprint)
                .distinct()
                .toList();
    }

    private Future<byte[]> invite(TrustState trust, InviteRequest request, CallContext context) {
        check(trust, request);
        List<String> voters = voters(shared);
        if (voters.isEmpty()) {
            throw new EtcdException(
                    GrpcStatus.UNAVAILABLE, "rollcall: no voter has published its address yet: try again");
        }
        List<Role> roles = request.getKind() == HolderKind.SITE
                ? List.of(Roles.ofSite(request.getName()))
                : Holders.rolesOf(request.getServicesList());
        InvitationText text = InvitationText.newBuilder()
                .setCluster(trust.current().getCluster())
                .setAuthority(Issuer.hash(trust.current()))
                .setId(random(ID_BYTES))
                .setSecret(random(SECRET_BYTES))
                .setKind(request.getKind())
                .addAllVoters(voters)
                .addAllOutsideKeys(
                        outsideKeys(trust).stream().map(HolderKey::hash).toList())
                .build();
        Invitation.Builder invitation = Invitation.newBuilder()
                .setId(HexFormat.of().formatHex(text.getId().toByteArray()))
                .setKind(request.getKind())
                .setName(request.getName())
                .addAllRoles(request.getKind() == HolderKind.OPERATOR ? List.of(AuthState.ROOT) : Holders.names(roles))
                .setEphemeral(request.getEphemeral())
                .setUses(request.getUses())
                .setCreator(Objects.requireNonNullElse(
                        shared.access().principal(context).fingerprint(), ""))
                .setExpiresMs(
                        shared.runtime().currentTimeMillis() + TimeUnit.SECONDS.toMillis(request.getTtlSeconds()));
        InviteResponse response = InviteResponse.newBuilder()
                .setInvitation(invitation)
                .setText(text)
                .build();
        invitation.setHash(
                ByteString.copyFrom(Sha256.create().digest(text.getSecret().toByteArray())));
        InviteCommand command = InviteCommand.newBuilder()
                .setInvitation(invitation)
                .addAllRoles(roles)
                .build();
        return shared.writes()
                .write(CommandKind.INVITE, command.toByteArray(), context)
                .map(stored -> shared.response(response));
    }

    private void check(TrustState trust, InviteRequest request) {
        HolderKind kind = request.getKind();
        boolean isHost = kind == HolderKind.HOST || kind == HolderKind.VOTER;
        require(kind != HolderKind.UNRECOGNIZED, "this kind of invitation is unknown");
        require(request.getUses() > 0, "an invitation needs at least one use");
        require(
                request.getTtlSeconds() > 0 && request.getTtlSeconds() <= TTL_SECONDS_MAX,
                "an invitation lasts 1s to 3650d");
        require(isHost || request.getServicesCount() == 0, "only a host has services");
        require(!request.getEphemeral() || kind == HolderKind.HOST, "only a host that is no voter can be ephemeral");
        if (!isHost || !request.getName().isEmpty()) {
            String user = Holders.userOf(kind, Holders.name(request.getName()));
            require(
                    request.getUses() == 1,
                    "an invitation with a name serves once, because each use replaces the last");
            require(
                    shared.access().state().user(user) == null
                            || trust.ownerOf(user)
                                    .filter(owner -> isHost || owner.getKind() == kind)
                                    .isPresent(),
                    "the user " + user + " exists: choose another name");
        }
    }

    private static void require(boolean met, String reason) {
        if (!met) {
            throw TrustErrors.refusal(reason);
        }
    }

    private ByteString random(int length) {
        byte[] bytes = new byte[length];
        shared.runtime().random().nextBytes(bytes);
        return ByteString.copyFrom(bytes);
    }

    /** The other members stop talking to a revoked voter, which must not cost them their quorum. */
    private Future<byte[]> revoke(TrustState trust, RevokeRequest request, CallContext context) {
        Enrollment holder = trust.enrollments().get(request.getFingerprint());
        require(
                holder == null
                        || holder.getKind() != HolderKind.VOTER
                        || shared.store().members().rows().stream()
                                .noneMatch(
                                        row -> row.role().votes() && row.name().equals(holder.getName())),
                "this voter is still a member: remove that first");
        return shared.writes().write(CommandKind.REVOKE, request.toByteArray(), context);
    }

    private Future<byte[]> rotate(TrustState trust, RotateRequest request, CallContext context) {
        AuthorityRecord current = trust.current();
        long seconds = Issuer.life(request.getCertificateSeconds(), current.getCertificateSeconds());
        require(
                !trust.isRotating() || seconds == current.getCertificateSeconds(),
                "a rotation with another life of certificates has begun: finish it with 'rollcall certs rotate' first");
        RotateCommand.Builder command = RotateCommand.newBuilder();
        if (!request.getFinish()) {
            command.setNext(Issuer.authority(
                    current, current.getCluster(), seconds, shared.runtime().currentTimeMillis()));
        }
        return shared.writes().write(CommandKind.ROTATE, command.build().toByteArray(), context);
    }

    private byte[] describe(TrustState trust) {
        DescribeResponse.Builder all =
                DescribeResponse.newBuilder().setNowMs(shared.runtime().currentTimeMillis());
        trust.authorities()
                .values()
                .forEach(each -> all.addAuthorities(each.toBuilder().clearKey()));
        trust.enrollments()
                .values()
                .forEach(each -> all.addEnrollments(each.toBuilder().clearPublicKey()));
        trust.invitations()
                .values()
                .forEach(each -> all.addInvitations(each.toBuilder().clearHash()));
        shared.access()
                .state()
                .users()
                .values()
                .forEach(user -> all.addUsersBuilder().setName(user.getName()).addAllRoles(user.getRolesList()));
        return shared.response(all.build());
    }

    private byte[] audit(AuditRequest request) {
        List<AuditRecord> records = shared.store().auth().audit().records().stream()
                .filter(record -> record.getTimeMs() >= request.getSinceMs())
                .filter(record -> request.getUntilMs() == 0 || record.getTimeMs() <= request.getUntilMs())
                .limit(request.getLimit() == 0 ? Long.MAX_VALUE : Integer.toUnsignedLong(request.getLimit()))
                .toList();
        return shared.response(AuditResponse.newBuilder().addAllRecords(records).build());
    }
}
