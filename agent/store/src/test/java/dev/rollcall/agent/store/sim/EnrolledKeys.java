package dev.rollcall.agent.store.sim;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import dev.rollcall.storage.api.EnrollCommand;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.Invitation;
import dev.rollcall.storage.api.InviteCommand;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.PutRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RevokeRequest;
import dev.rollcall.storage.apply.Command;
import dev.rollcall.storage.apply.ReplicatedState;
import dev.rollcall.storage.auth.TrustState;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The model of a cluster with an authority: which keys count after each committed entry, and which writes must have no effect. */
final class EnrolledKeys {
    private final Simulation world;
    private final Map<String, String> keyByName = new TreeMap<>();
    private final Set<String> ended = new HashSet<>();
    private final Map<String, Invitation> unused = new HashMap<>();
    private final Set<ByteString> forbidden = new HashSet<>();
    private final Set<ByteString> acknowledged = new HashSet<>();
    private final List<JoiningHost> hosts = new ArrayList<>();

    EnrolledKeys(Simulation world) {
        this.world = world;
    }

    boolean counts(String fingerprint) {
        return keyByName.containsValue(fingerprint);
    }

    boolean hasEnded(String fingerprint) {
        return ended.contains(fingerprint);
    }

    List<JoiningHost> hosts() {
        return hosts;
    }

    void committed(Command command) {
        try {
            switch (command.kind()) {
                case INVITE -> {
                    Invitation invitation =
                            InviteCommand.parseFrom(command.body()).getInvitation();
                    unused.put(invitation.getId(), invitation);
                }
                case ENROLL -> enroll(EnrollCommand.parseFrom(command.body()).getEnrollment());
                case REVOKE -> revoke(RevokeRequest.parseFrom(command.body()).getFingerprint());
                case PUT -> put(PutRequest.parseFrom(command.body()));
                default -> {}
            }
        } catch (InvalidProtocolBufferException e) {
            throw world.journal.fail(command + " cannot be decoded", e);
        }
    }

    private void enroll(Enrollment joining) {
        Invitation invitation = unused.get(joining.getInvitation());
        String old = keyByName.get(joining.getName());
        if (invitation != null && (old == null || !invitation.getName().isEmpty())) {
            unused.remove(invitation.getId());
            keyByName.put(joining.getName(), joining.getFingerprint());
            world.journal.major("log", "enrolls a key as " + joining.getName());
            world.journal.count(old == null ? Seen.HOSTS_JOINED : Seen.HOSTS_REPLACED);
            if (old != null) {
                ended.add(old);
            }
        }
    }

    private void revoke(String fingerprint) {
        if (keyByName.values().remove(fingerprint)) {
            ended.add(fingerprint);
            world.journal.major("log", "revokes a key");
            world.journal.count(Seen.HOSTS_REVOKED);
        }
    }

    /** The value of a write is the fingerprint of its host. */
    private void put(PutRequest write) {
        if (!counts(write.getValue().toStringUtf8())) {
            forbidden.add(write.getKey());
            world.journal.count(Seen.WRITES_COMMITTED_AFTER_REVOCATION);
        }
    }

    void acknowledged(ByteString key) {
        world.journal.check(!forbidden.contains(key), () -> "(31) a revoked host has written " + key.toStringUtf8());
        acknowledged.add(key);
    }

    void checkKeys(SimMember member, RangeResponse keys) {
        for (KeyValue pair : keys.getKvsList()) {
            world.journal.check(
                    !forbidden.contains(pair.getKey()),
                    () -> "(31) " + member.host + " has " + pair.getKey().toStringUtf8() + " of a revoked host");
        }
    }

    void checkAtRest() {
        for (SimHost host : world.hosts) {
            ReplicatedState state = host.member.state;
            TrustState trust = state.auth().state().trust();
            Map<String, String> found = trust.enrollments().values().stream()
                    .filter(each -> each.getKind() == HolderKind.HOST)
                    .collect(Collectors.toMap(Enrollment::getName, Enrollment::getFingerprint));
            world.journal.check(
                    found.equals(keyByName) && trust.revocations().keySet().equals(ended),
                    () -> "(32) " + host + " has the hosts " + found + " instead of " + keyByName
                            + ", or other revocations");
            Set<ByteString> keys = Audit.allKeys(state).getKvsList().stream()
                    .map(KeyValue::getKey)
                    .collect(Collectors.toSet());
            world.journal.check(keys.containsAll(acknowledged), () -> "(29) " + host + " has lost a write of a host");
            hosts.forEach(each -> each.checkAtRest(trust));
        }
    }
}
