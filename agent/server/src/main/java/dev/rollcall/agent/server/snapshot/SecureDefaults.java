package dev.rollcall.agent.server.snapshot;

import dev.rollcall.agent.server.config.flags.TrustFlags;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.HostName;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.auth.AuthState;
import dev.rollcall.storage.member.MemberRow;
import dev.rollcall.storage.row.AuthRow;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Gives the restore of a cluster with an authority the defaults of {@code --init}. */
final class SecureDefaults {
    private SecureDefaults() {}

    /**
     * Adds the missing flags.
     *
     * @param members those in the snapshot
     */
    static void addTo(Map<String, String> flags, List<MemberRow> members) throws ConfigException, IOException {
        if (!flags.containsKey("data-dir")) {
            flags.put(
                    "data-dir",
                    TrustFlags.defaultDirectory(flags.getOrDefault("name", "default"), System.getenv())
                            .toString());
        }
        OwnIdentity identity = OwnIdentity.open(Path.of(String.valueOf(flags.get("data-dir")), OwnIdentity.IN_DATA));
        flags.putIfAbsent(
                "name", identity.isEnrolled() ? identity.enrollment().getName() : HostName.of(System.getenv()));
        if (!flags.containsKey("initial-cluster")) {
            HttpUrl peer = members.stream()
                    .filter(row -> row.name().equals(flags.get("name")))
                    .flatMap(row -> row.peerUrls().stream())
                    .map(HttpUrl::of)
                    .filter(url -> !HostAddress.isUnassigned(url.host()))
                    .findFirst()
                    .orElseGet(TrustFlags::peerUrl);
            flags.putIfAbsent("initial-advertise-peer-urls", peer.toString());
        }
    }

    /** Lets {@code --init} enroll a new key if the restored store has revoked that of the directory, or does not know it. */
    static void discardUnknownKey(Path data, List<AuthRow> written) throws IOException {
        OwnIdentity identity = OwnIdentity.open(data.resolve(OwnIdentity.IN_DATA));
        Enrollment kept = AuthState.EMPTY
                .with(written)
                .trust()
                .enrollments()
                .get(identity.key().fingerprint());
        if (kept == null || kept.getKind() != HolderKind.VOTER) {
            identity.discard();
        }
    }
}
