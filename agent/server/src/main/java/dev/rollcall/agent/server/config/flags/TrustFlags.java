package dev.rollcall.agent.server.config.flags;

import dev.rollcall.agent.server.config.AgentConfig;
import dev.rollcall.agent.server.config.KubernetesConfig;
import dev.rollcall.agent.server.config.UnixSocketUrl;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.transport.net.HostAddress;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.registry.platform.runtime.UserDirectories;
import dev.rollcall.registry.platform.settings.ConfigException;
import dev.rollcall.registry.platform.settings.HttpUrl;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.sqlite.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Parses {@code --init} and invitations, and reads the identity in the data directory. They imply the name, the role, the members
 * and the listeners, so this class sets those flags for the other parsers. No invitation stays among the settings.
 */
public final class TrustFlags {
    private static final int PEER_PORT = 2380;

    /** The cluster itself provides what these flags configure. */
    private static final Set<Flag> REPLACED = EnumSet.of(Flag.AGENT_USER, Flag.AGENT_PASSWORD_FILE);

    /** A voter with a store ignores them. */
    private static final Set<Flag> OF_OTHER_FOUNDINGS =
            EnumSet.of(Flag.INITIAL_CLUSTER, Flag.INITIAL_CLUSTER_STATE, Flag.DISCOVERY_ENDPOINTS);

    private static final Set<Flag> OF_ANY_TLS = EnumSet.of(
            Flag.INSECURE, Flag.CERTIFICATE_TTL, Flag.CIPHER_SUITES, Flag.TLS_MIN_VERSION, Flag.TLS_MAX_VERSION);

    private final Settings settings;
    private final @Nullable KubernetesConfig pod;
    private boolean founds;
    private final List<StoreEndpoint> further = new ArrayList<>();
    private @Nullable InvitationText invitation;

    private TrustFlags(Settings settings, Map<String, String> environment) throws ConfigException {
        this.pod = KubernetesFlags.read(settings, environment);
        this.settings = settings;
        this.founds = settings.bool(Flag.INIT, false);
    }

    /**
     * Returns null if the agent has no identity, and is not to get one.
     *
     * @param reload loads the configuration again, when joining has completed the identity
     */
    static AgentConfig.@Nullable Enrolled read(
            Settings settings, Map<String, String> environment, String hostName, AgentConfig.Enrolled.Reload reload)
            throws ConfigException {
        TrustFlags flags = new TrustFlags(settings, environment);
        flags.readInvitation();
        if (!flags.founds && !flags.isVoterPod()) {
            settings.refuse(
                    Flag.CERTIFICATE_TTL,
                    "is for the founding of a cluster: add --init, or use 'rollcall certs rotate --ttl'");
        }
        String name = settings.value(Flag.NAME, "default", text -> text);
        boolean asked = flags.founds || flags.invitation != null || flags.pod != null;
        Path data = Path.of(settings.value(Flag.DATA_DIR, name + ".rollcall", text -> text));
        if (asked && !settings.has(Flag.DATA_DIR)) {
            Path usual = data;
            data = defaultDirectory(name, environment);
            flags.refuseToLeave(usual, data);
        }
        return asked || Files.exists(data.resolve(OwnIdentity.IN_DATA)) ? flags.imply(data, hostName, reload) : null;
    }

    /** An agent of a running cluster that gets an identity has its data in the default directory of agents without one. */
    private void refuseToLeave(Path usual, Path data) throws ConfigException {
        boolean ofRunningCluster = DataDirectory.isUsed(usual)
                ? founds
                        && (settings.has(Flag.INITIAL_CLUSTER)
                                || settings.bool(Flag.INSECURE, false)
                                || hasOutsideTls(settings))
                : Files.exists(usual.resolve("services.json"));
        if (ofRunningCluster && !Files.exists(data)) {
            throw new ConfigException("the data in " + usual.toAbsolutePath()
                    + " would stay behind: add --data-dir with that directory to keep it,"
                    + " or with another one to start anew");
        }
    }

    static boolean hasOutsideTls(Settings settings) throws ConfigException {
        for (Flag flag : Flag.values()) {
            if (isOfOutsideTls(flag) && settings.asks(flag)) {
                return true;
            }
        }
        return false;
    }

    private static boolean isOfOutsideTls(Flag flag) {
        return flag.section() == Flag.Section.TLS && !OF_ANY_TLS.contains(flag);
    }

    /** Returns the data directory of an agent with an identity. It does not depend on the current directory. */
    public static Path defaultDirectory(String name, Map<String, String> environment) throws ConfigException {
        Path state = UserDirectories.state(environment);
        if (state == null) {
            throw new ConfigException("this user has no home directory for the key of this host: add --data-dir");
        }
        return state.resolve(name + ".rollcall");
    }

    private boolean isVoterPod() {
        return pod != null && pod.accounts() != null;
    }

    private void readInvitation() throws ConfigException {
        Settings.Setting join = settings.get(Flag.JOIN);
        Settings.Setting file = settings.get(Flag.JOIN_FILE);
        for (String part : join == null ? List.<String>of() : Values.list(join.value())) {
            if (join != null && InvitationLine.isOne(part)) {
                accept(join, part);
            }
        }
        if (file != null) {
            Path path = Path.of(file.value());
            try {
                accept(file, TextFile.read(path, 1));
            } catch (IOException e) {
                throw file.wrong(String.valueOf(e.getMessage()));
            }
        }
    }

    private void accept(Settings.Setting source, String line) throws ConfigException {
        if (pod != null) {
            throw source.wrong("an invitation contradicts " + Flag.JOIN_KUBERNETES + ": drop one of the two");
        }
        if (invitation != null || founds) {
            throw source.wrong(
                    founds ? "an invitation contradicts --init: drop one of the two" : "give only one invitation");
        }
        try {
            invitation = InvitationLine.parse(line);
        } catch (IllegalArgumentException e) {
            throw source.wrong(String.valueOf(e.getMessage()));
        }
        if (invitation.getKind() == HolderKind.OPERATOR || invitation.getKind() == HolderKind.SITE) {
            throw source.wrong("this invitation is not for an agent: give it to 'rollcall "
                    + (invitation.getKind() == HolderKind.SITE ? "site add'" : "login'"));
        }
    }

    private AgentConfig.Enrolled imply(Path data, String hostName, AgentConfig.Enrolled.Reload reload)
            throws ConfigException {
        OwnIdentity identity;
        try {
            identity = OwnIdentity.open(data.resolve(OwnIdentity.IN_DATA));
        } catch (IOException e) {
            throw new ConfigException(String.valueOf(e.getMessage()));
        }
        // All voters of a StatefulSet have the same flags, also one whose volume was restored.
        founds |= isVoterPod() && !identity.isEnrolled() && DataDirectory.isUsed(data);
        requireStartable(identity, data);
        boolean hasStore = founds && !ClusterFlags.isFirstStart(data);
        for (Flag flag : Flag.values()) {
            if (REPLACED.contains(flag) || (!hasStore && (OF_OTHER_FOUNDINGS.contains(flag) || isOfOutsideTls(flag)))) {
                settings.refuseIfAsked(
                        flag,
                        "has no effect in a cluster that --init has founded, which has its own certificates and users: remove it");
            }
        }
        InvitationText fresh = invitation == null
                        || InvitationLine.id(invitation)
                                .equals(identity.enrollment().getInvitation())
                ? null
                : invitation;
        boolean voter = founds
                || isVoterPod()
                || identity.enrollment().getKind() == HolderKind.VOTER
                || (fresh != null && fresh.getKind() == HolderKind.VOTER);
        boolean nameGiven = settings.has(Flag.NAME);
        if (pod == null || voter) {
            implyName(identity, hostName, fresh != null);
        }
        String name = pod == null || voter ? String.valueOf(settings.text(Flag.NAME)) : KubernetesFlags.hostName(pod);
        settings.imply(Flag.DATA_DIR, data.toString());
        implyRole(identity, voter);
        implyListeners(voter, data);
        long seconds = settings.duration(Flag.CERTIFICATE_TTL, Duration.ZERO).toSeconds();
        if (settings.has(Flag.CERTIFICATE_TTL) && (seconds < 5 || seconds > TimeUnit.DAYS.toSeconds(365))) {
            settings.refuse(Flag.CERTIFICATE_TTL, "is out of range: use 5s to 8760h");
        }
        boolean moves = hasStore && (settings.bool(Flag.INSECURE, false) || hasOutsideTls(settings));
        return new AgentConfig.Enrolled(
                identity, name, founds, moves, seconds, invitation, List.copyOf(further), nameGiven, pod, reload);
    }

    private void requireStartable(OwnIdentity identity, Path data) throws ConfigException {
        if (founds && identity.isEnrolled() && !DataDirectory.isUsed(data)) {
            throw new ConfigException("--init: " + data
                    + " has the identity of a cluster, but not its store. Start without --init to stay"
                    + " in that cluster, or restore a backup. To found another one, use another --data-dir");
        }
        if (!founds && invitation == null && pod == null && !identity.isEnrolled()) {
            throw new ConfigException(
                    "the first start with " + data + " is not complete: repeat it with its --init or its invitation");
        }
    }

    private void implyName(OwnIdentity identity, String hostName, boolean mayChange) throws ConfigException {
        String enrolled = identity.enrollment().getName();
        Settings.Setting given = settings.get(Flag.NAME);
        if (given != null
                && identity.isEnrolled()
                && !mayChange
                && !identity.enrollment().getEphemeral()
                && !given.value().equals(enrolled)) {
            throw given.wrong(
                    "this host has joined as " + enrolled + ": remove the flag, or join with a new invitation");
        }
        if (given == null || (identity.isEnrolled() && !mayChange)) {
            settings.imply(Flag.NAME, identity.isEnrolled() ? enrolled : hostName);
        }
    }

    private void implyRole(OwnIdentity identity, boolean voter) throws ConfigException {
        boolean alone = founds || (voter && settings.bool(Flag.FORCE_NEW_CLUSTER, false));
        String role = alone ? "voter" : voter ? "auto" : "client";
        if (!role.equals(settings.value(Flag.ROLE, role, text -> text))) {
            settings.refuse(Flag.ROLE, "follows from --init or the invitation: remove it");
        }
        settings.imply(Flag.ROLE, role);
        Settings.Setting join = settings.given().remove(Flag.JOIN);
        for (String part : join == null ? List.<String>of() : Values.list(join.value())) {
            if (join != null && !InvitationLine.isOne(part)) {
                if ((founds && pod == null) || part.startsWith("http://")) {
                    throw join.wrong(
                            founds
                                    ? "contradicts --init: drop one of the two"
                                    : "the voters of this host's cluster use TLS: remove http://");
                }
                further.add(
                        StoreEndpoint.parse(join.parse(part, Values::endpoint)).withTls());
            }
        }
        if (pod != null && further.isEmpty()) {
            further.add(new StoreEndpoint(pod.name() + "." + pod.namespace() + ".svc", 2379, true));
        }
        if (!alone) {
            List<StoreEndpoint> known = identity.voters().isEmpty() && invitation != null
                    ? InvitationLine.voters(invitation)
                    : identity.voters();
            settings.imply(
                    Flag.JOIN,
                    Stream.concat(known.stream(), further.stream())
                            .map(StoreEndpoint::toString)
                            .collect(Collectors.joining(",")));
        }
    }

    private void implyListeners(boolean voter, Path data) throws ConfigException {
        if (voter && !settings.has(Flag.LISTEN_CLIENT_URLS)) {
            settings.imply(Flag.LISTEN_CLIENT_URLS, "https://0.0.0.0:2379");
        }
        for (Flag flag : List.of(
                Flag.LISTEN_CLIENT_URLS,
                Flag.LISTEN_CLIENT_HTTP_URLS,
                Flag.ADVERTISE_CLIENT_URLS,
                Flag.LISTEN_PEER_URLS)) {
            requireTls(flag, voter);
        }
        if (ClusterFlags.isFirstStart(data) || !founds) {
            requireTls(Flag.INITIAL_ADVERTISE_PEER_URLS, voter);
        }
        if (founds && ClusterFlags.isFirstStart(data) && !settings.has(Flag.INITIAL_ADVERTISE_PEER_URLS)) {
            List<HttpUrl> peers = urls(Flag.LISTEN_PEER_URLS);
            String host = Stream.of(peers, urls(Flag.ADVERTISE_CLIENT_URLS), urls(Flag.LISTEN_CLIENT_URLS))
                    .filter(urls -> urls.stream().noneMatch(HttpUrl::wildcard))
                    .flatMap(urls ->
                            urls.stream().map(HttpUrl::host).sorted(Comparator.comparing(HostAddress::isLoopback)))
                    .findFirst()
                    .orElse(null);
            HttpUrl usual = peers.isEmpty()
                    ? peerUrl()
                    : peers.get(0).withHost(peerUrl().host());
            settings.imply(Flag.INITIAL_ADVERTISE_PEER_URLS, (host == null ? usual : usual.withHost(host)).toString());
        }
    }

    /** Returns the peer URL of a voter on this host that has no flags for it. */
    public static HttpUrl peerUrl() {
        return new HttpUrl(HostAddress.primary().orElse("localhost"), PEER_PORT, true);
    }

    /** The port of a voter gets TLS even on loopback. Programs on its host can still use it without. */
    private void requireTls(Flag flag, boolean voter) throws ConfigException {
        Settings.Setting given = settings.get(flag);
        if (given == null || settings.bool(Flag.INSECURE, false)) {
            return;
        }
        List<String> all = new ArrayList<>();
        for (String text : Values.list(given.value())) {
            HttpUrl url = UnixSocketUrl.isUnix(text) ? null : given.parse(text, HttpUrl::parse);
            if (url != null && OpenListeners.isOpen(url)) {
                throw given.wrong(
                        url
                                + " would not be encrypted: write https://, which programs on this host can also use without TLS");
            }
            all.add(url != null && voter ? url.withTls().toString() : text);
        }
        settings.imply(flag, String.join(",", all));
    }

    private List<HttpUrl> urls(Flag flag) throws ConfigException {
        return settings.value(flag, List.<String>of(), Values::list).stream()
                .filter(text -> !UnixSocketUrl.isUnix(text))
                .map(HttpUrl::of)
                .toList();
    }
}
