package dev.rollcall.agent.storeclient.identity;

import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.ClusterTls;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.agent.transport.tls.TlsCredentials;
import dev.rollcall.agent.transport.tls.TlsSettings;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.Enrollment;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.RenewRequest;
import dev.rollcall.storage.api.Roster;
import dev.rollcall.storage.files.AtomicFile;
import dev.rollcall.storage.files.PrivateFiles;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The key of this host or operator, with what the voters have last said about it and about the cluster. Thread-safe.
 *
 * <pre>
 * own.key      the private key, which never leaves this directory
 * enrollment   the last CertificateResponse
 * own.crt      a copy of its certificate, for other programs
 * ca.crt       a copy of its authorities, for other programs
 * </pre>
 */
public final class OwnIdentity {
    /** Name of the directory in the data directory of an agent. */
    public static final String IN_DATA = "identity";

    private static final String KEY = "own.key";
    private static final String ENROLLMENT = "enrollment";

    private final Path directory;
    private volatile Current current;

    private record Current(CertificateResponse saved, ClusterTls tls) {}

    private OwnIdentity(Path directory, HolderKey key, CertificateResponse saved) throws IOException {
        this.directory = directory;
        this.current = of(key, saved);
    }

    private static Current of(HolderKey key, CertificateResponse saved) throws IOException {
        Roster roster = saved.getRoster();
        List<String> authorities = saved.hasRoster() ? HolderKey.fingerprints(roster.getAuthorities()) : List.of();
        return new Current(
                saved,
                new ClusterTls(
                        key,
                        saved.getChain(),
                        Set.copyOf(authorities),
                        Set.copyOf(roster.getVoterFingerprintsList()),
                        Set.copyOf(roster.getOutsideKeysList()),
                        saved.hasRoster() && !roster.getHasMembersWithoutKey()));
    }

    /** Whether a directory has an enrollment that this user may read. */
    public static boolean existsIn(Path directory) {
        return Files.isReadable(directory.resolve(ENROLLMENT));
    }

    /**
     * Reads a directory, and does not modify it. If it has no key, this identity has a new one.
     *
     * @throws IOException with a message for the operator
     */
    public static OwnIdentity open(Path directory) throws IOException {
        try {
            boolean enrolled = Files.exists(directory.resolve(ENROLLMENT));
            HolderKey key = enrolled || Files.exists(directory.resolve(KEY))
                    ? HolderKey.read(Files.readAllBytes(directory.resolve(KEY)))
                    : HolderKey.create();
            CertificateResponse saved = enrolled
                    ? CertificateResponse.parseFrom(Files.readAllBytes(directory.resolve(ENROLLMENT)))
                    : CertificateResponse.getDefaultInstance();
            if (enrolled && !saved.getEnrollment().getFingerprint().equals(key.fingerprint())) {
                throw new IOException(KEY + " is not the enrolled key");
            }
            return new OwnIdentity(directory, key, saved);
        } catch (IOException e) {
            throw new IOException(
                    "the identity in " + directory + " cannot be read (" + e + "): correct its permissions, or"
                            + " delete that directory and join with a new invitation",
                    e);
        }
    }

    public Path directory() {
        return directory;
    }

    public boolean isEnrolled() {
        return current.saved().hasEnrollment();
    }

    /** Returns an empty one unless this identity {@link #isEnrolled}. */
    public Enrollment enrollment() {
        return current.saved().getEnrollment();
    }

    public Roster roster() {
        return current.saved().getRoster();
    }

    public HolderKey key() {
        return current.tls().key();
    }

    public ClusterTls tls() {
        return current.tls();
    }

    public List<StoreEndpoint> voters() {
        return InvitationLine.endpoints(roster().getVotersList());
    }

    /** Returns credentials that follow this identity. See {@link TlsCredentials#ofCluster}. */
    public TlsCredentials credentials(
            String name, ClusterTls.Use use, TlsSettings.Protocols protocols, @Nullable TlsCredentials outside)
            throws IOException {
        return TlsCredentials.ofCluster(name, use, protocols, this::tls, outside);
    }

    /** Returns an invitation without a secret, which tells a pod how to find and to verify the voters. */
    public InvitationText publicInvitation() throws IOException {
        Roster roster = roster();
        return InvitationText.newBuilder()
                .setCluster(roster.getCluster())
                .setAuthority(HolderKey.hash(
                        HolderKey.fingerprints(roster.getAuthorities()).get(0)))
                .addAllVoters(roster.getVotersList())
                .addAllOutsideKeys(roster.getOutsideKeysList().stream()
                        .map(HolderKey::hash)
                        .toList())
                .build();
    }

    /** Returns a request that describes the certificate and the roster of this identity. */
    public RenewRequest.Builder renewal() {
        return RenewRequest.newBuilder()
                .setHolding(enrollment().getHolding())
                .setVersion(roster().getVersion())
                .setReissue(current.saved().getChain().isEmpty());
    }

    /** Stops presenting the certificate, so that the clients of a revoked agent go to another. The files stay. */
    public synchronized void withdraw() throws IOException {
        current = of(key(), current.saved().toBuilder().clearChain().build());
    }

    /** Makes the key durable. That precedes its enrollment, so that an interrupted one can be completed. */
    public synchronized void saveKey() throws IOException {
        if (!Files.exists(directory.resolve(KEY))) {
            PrivateFiles.createParents(directory.resolve(KEY));
            write(KEY, key().pem().getBytes(StandardCharsets.US_ASCII));
            PrivateFiles.force(directory);
            PrivateFiles.forceDirectoryOf(directory);
        }
    }

    /**
     * Uses a response of a voter, and saves it. Blocks.
     *
     * @return whether anything has changed
     * @throws IOException if it cannot be saved; it is used nevertheless
     */
    public synchronized boolean apply(CertificateResponse response) throws IOException {
        CertificateResponse last = current.saved();
        CertificateResponse.Builder next = CertificateResponse.newBuilder()
                .setEnrollment(
                        response.getEnrollment().toBuilder().clearCopyAddress().clearCopyMs())
                .setRoster(response.getRoster())
                .setChain(response.getChain().isEmpty() ? last.getChain() : response.getChain());
        next.getEnrollmentBuilder().getHoldingBuilder().clearRun();
        if (response.getRoster().getVotersCount() == 0) {
            next.getRosterBuilder().addAllVoters(last.getRoster().getVotersList());
        }
        if (next.build().equals(last)) {
            return false;
        }
        current = of(key(), next.build());
        saveKey();
        write(ENROLLMENT, current.saved().toByteArray());
        write("own.crt", current.saved().getChainBytes().toByteArray());
        write("ca.crt", current.saved().getRoster().getAuthoritiesBytes().toByteArray());
        PrivateFiles.force(directory);
        return true;
    }

    private void write(String name, byte[] content) throws IOException {
        // Two commands of one operator can renew at once.
        try (AtomicFile next = new AtomicFile(
                directory.resolve(name + "." + ProcessHandle.current().pid()))) {
            next.write(content);
            next.commit(directory.resolve(name));
        }
    }

    /** Deletes the files, and continues with a new key that is not enrolled. */
    public synchronized void discard() throws IOException {
        Files.deleteIfExists(directory.resolve(ENROLLMENT));
        PrivateFiles.deleteTree(directory);
        current = of(HolderKey.create(), CertificateResponse.getDefaultInstance());
    }
}
