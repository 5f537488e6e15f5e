package dev.rollcall.agent.store.sim;

import static dev.rollcall.agent.store.sim.Simulation.SECOND;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import dev.rollcall.agent.transport.call.Caller;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.storage.api.AuthEnableRequest;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.InviteRequest;
import dev.rollcall.storage.api.InviteResponse;
import dev.rollcall.storage.api.RevokeRequest;
import dev.rollcall.storage.api.RotateRequest;
import dev.rollcall.storage.auth.AuthState;
import java.util.List;

/** Gives the cluster an authority, and then invites, replaces and revokes hosts, and rotates. */
final class HostOperator {
    private static final Caller ROOT = new Caller(Caller.Kind.CLIENT, "10.0.1.1:1", null, AuthState.ROOT);
    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final int CERTIFICATE_SECONDS = 10;

    private final Simulation world;
    private final EnrollRequest founding = EnrollRequest.newBuilder()
            .setName("n1")
            .setPublicKey(ByteString.copyFrom(HolderKey.create().publicKey()))
            .setCertificateSeconds(CERTIFICATE_SECONDS)
            .build();

    HostOperator(Simulation world) {
        this.world = world;
    }

    void found() {
        insist(
                Caller.AGENT,
                EtcdMethod.FOUND,
                founding,
                () -> insist(ROOT, EtcdMethod.AUTH_ENABLE, AuthEnableRequest.getDefaultInstance(), this::step));
    }

    private void insist(Caller caller, EtcdMethod method, Message request, Runnable next) {
        world.calls.send(caller, method, request, result -> {
            if (result.succeeded()) {
                next.run();
            } else {
                world.timeline.after(SECOND / 4, () -> insist(caller, method, request, next));
            }
        });
    }

    private void step() {
        if (!world.hasFaults()) {
            return;
        }
        List<JoiningHost> enrolled = world.enrolled.hosts().stream()
                .filter(host -> world.enrolled.counts(host.fingerprint()))
                .toList();
        if (!enrolled.isEmpty() && world.oneIn(4)) {
            var request = RevokeRequest.newBuilder()
                    .setFingerprint(world.anyOf(enrolled).fingerprint());
            world.calls.send(ROOT, EtcdMethod.REVOKE, request.build(), result -> {});
        } else if (world.oneIn(6)) {
            var request = RotateRequest.newBuilder().setFinish(world.oneIn(2));
            world.calls.send(
                    ROOT,
                    EtcdMethod.ROTATE,
                    request.build(),
                    result -> world.journal.countIf(result.succeeded(), Seen.ROTATIONS));
        } else {
            invite(world.oneIn(2) ? world.anyOf(NAMES) : "");
        }
        world.timeline.after(world.random.nextLong(2 * SECOND), this::step);
    }

    /** Sometimes two hosts get one invitation. */
    private void invite(String name) {
        var request = InviteRequest.newBuilder()
                .setName(name)
                .addServices("web")
                .setUses(1)
                .setTtlSeconds(3_600);
        world.calls.send(ROOT, EtcdMethod.INVITE, request.build(), result -> {
            if (result.succeeded()) {
                InvitationText text = assertDoesNotThrow(() -> InviteResponse.parseFrom(result.result()))
                        .getText();
                for (int hosts = world.oneIn(3) ? 2 : 1; hosts > 0; hosts--) {
                    new JoiningHost(world, world.anyOf(NAMES), text).join();
                }
            }
        });
    }
}
