package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.sim.Simulation.SECOND;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RenewRequest;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.auth.TrustState;
import org.jspecify.annotations.Nullable;

/** A host that enrolls a key, renews its certificate and writes. Like a thief, it goes on for a while after its revocation. */
final class JoiningHost {
    private static final int WRITES_AFTER_REFUSAL = 20;

    private final Simulation world;
    private final int number;
    private final EnrollRequest joining;
    private final Caller caller;
    private final String fingerprint;
    private CertificateResponse saved = CertificateResponse.getDefaultInstance();
    private int writes;
    private int refusals;
    private long lastWrite;
    /** Whether an attempt to join may still take effect. The host then starts again after a refusal. */
    private boolean undecided;

    JoiningHost(Simulation world, String name, InvitationText invitation) {
        HolderKey key = HolderKey.create();
        this.world = world;
        this.number = world.enrolled.hosts().size() + 1;
        this.fingerprint = key.fingerprint();
        this.caller = new Caller(Caller.Kind.CLIENT, "10.0.0." + number + ":1", null, fingerprint);
        this.joining = EnrollRequest.newBuilder()
                .setName(name)
                .setInvitation(invitation)
                .setPublicKey(ByteString.copyFrom(key.publicKey()))
                .build();
        world.enrolled.hosts().add(this);
    }

    String fingerprint() {
        return fingerprint;
    }

    void join() {
        boolean wasEnrolled = world.enrolled.counts(fingerprint);
        world.calls.send(caller, EtcdMethod.ENROLL, joining, result -> {
            if (result.succeeded()) {
                save(result.result());
                write();
                renew();
            } else if (TrustErrors.isRefusal(result.cause()) && !TrustErrors.isRevoked(result.cause())) {
                world.journal.count(Seen.HOSTS_REFUSED);
                world.journal.check(
                        !wasEnrolled || !world.enrolled.counts(fingerprint),
                        () -> "(32) the enrolled " + caller + " is refused");
                if (undecided) {
                    later(SECOND, this::join);
                }
            } else if (!TrustErrors.isRevoked(result.cause())) {
                undecided = true;
                later(SECOND / 4, this::join);
            }
        });
    }

    private void save(byte[] response) {
        saved = assertDoesNotThrow(() -> CertificateResponse.parseFrom(response));
        world.journal.check(
                world.enrolled.counts(fingerprint) || world.enrolled.hasEnded(fingerprint),
                () -> "(32) " + caller + " has a certificate for a key that was never enrolled");
    }

    private void renew() {
        RenewRequest request = RenewRequest.newBuilder()
                .setHolding(saved.getEnrollment().getHolding())
                .setVersion(saved.getRoster().getVersion())
                .build();
        world.calls.send(caller, EtcdMethod.RENEW, request, result -> {
            if (result.succeeded()) {
                save(result.result());
                world.journal.countIf(!saved.getChain().isEmpty(), Seen.CERTIFICATES_RENEWED);
            }
            checkRefusal(result.cause());
            later(SECOND / 2, this::renew);
        });
    }

    /** Writes without waiting, so that some are in flight at a revocation. */
    private void write() {
        ByteString key = ByteString.copyFromUtf8("rollcall/instances/web/" + number + "-" + ++writes);
        PutRequest put = PutRequest.newBuilder()
                .setKey(key)
                .setValue(ByteString.copyFromUtf8(fingerprint))
                .build();
        world.calls.send(caller, EtcdMethod.PUT, put, result -> {
            if (result.succeeded()) {
                world.enrolled.acknowledged(key);
                lastWrite = world.timeline.now();
            }
            checkRefusal(result.cause());
        });
        later(SECOND / 4, this::write);
    }

    private void checkRefusal(@Nullable Throwable failure) {
        if (TrustErrors.isRevoked(failure) || TrustErrors.isUnknownKey(failure)) {
            refusals++;
            world.journal.check(
                    world.enrolled.hasEnded(fingerprint), () -> "(33) the enrolled " + caller + " gets: " + failure);
        }
    }

    private void later(long maxMicros, Runnable step) {
        if (world.hasClients() && refusals < WRITES_AFTER_REFUSAL) {
            world.timeline.after(world.random.nextLong(maxMicros), step);
        }
    }

    void checkAtRest(TrustState trust) {
        world.journal.check(
                !world.enrolled.counts(fingerprint)
                        || (lastWrite > Simulation.RECOVERED
                                && saved.getEnrollment().getHolding().getAuthority()
                                        == trust.current().getNumber()),
                () -> "(33) after the faults, " + caller + " cannot write, or has a certificate of an old authority");
    }
}
