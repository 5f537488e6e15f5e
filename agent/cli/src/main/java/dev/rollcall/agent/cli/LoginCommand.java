package dev.rollcall.agent.cli;

import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.storeclient.identity.OwnIdentity;
import dev.rollcall.agent.storeclient.identity.TrustClient;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.TrustErrors;
import dev.rollcall.storage.files.PrivateFiles;
import io.vertx.core.Future;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "login",
        description = {
            "Enrolls a new key as an operator, and saves it with the addresses of the voters. Later commands need no options.",
            "The files are in ~/.config/rollcall/contexts. For several clusters, set ROLLCALL_CONTEXT to a name for each."
        },
        footer = {"", "Example: rollcall login rc1.CQAAAA.."})
final class LoginCommand extends BaseCommand implements Runnable {
    @Parameters(
            paramLabel = "INVITATION",
            description = "from 'rollcall invite --operator NAME'; - reads it from the standard input")
    private String line = "";

    @Override
    public void run() {
        try {
            String text = line.equals("-")
                    ? TextFile.decode("the input", System.in.readNBytes(TextFile.MAX_MIB << 20))
                    : line;
            InvitationText invitation = parse("", () -> InvitationLine.parse(text));
            refuseIf(
                    invitation.getKind() != HolderKind.OPERATOR,
                    "this invitation is not for an operator: use one of 'rollcall invite --operator NAME'");
            logIn(OwnIdentity.open(directory(this)), invitation);
        } catch (IOException e) {
            throw new CommandException("cannot log in: " + e.getMessage());
        }
    }

    private static Path directory(BaseCommand command) {
        Path directory = SavedIdentity.loginDirectory(Commands.environment(command.spec()));
        if (directory == null) {
            throw new CommandException("this user has no home directory for a login: set XDG_CONFIG_HOME");
        }
        return directory;
    }

    private void logIn(OwnIdentity identity, InvitationText invitation) throws IOException {
        if (identity.isEnrolled() && identity.roster().getCluster() != invitation.getCluster()) {
            throw new CommandException(
                    "the invitation is of another cluster than your login: set ROLLCALL_CONTEXT to a name for it, or"
                            + " run 'rollcall logout' first");
        }
        CertificateResponse response = enroll(identity, invitation);
        if (response == null) {
            identity.discard();
            response = Objects.requireNonNull(enroll(identity, invitation));
        }
        identity.apply(response);
        out().println("logged in as " + identity.enrollment().getName() + " at "
                + String.join(",", identity.roster().getVotersList()) + "; the key is in " + identity.directory());
    }

    /** Returns null if the key is revoked. */
    private static @Nullable CertificateResponse enroll(OwnIdentity identity, InvitationText invitation)
            throws IOException {
        identity.saveKey();
        return BlockingEtcdClient.once(vertx -> TrustClient.of(vertx, invitation, List.of(), identity.key())
                .enroll(EnrollRequest.newBuilder().setInvitation(invitation))
                .recover(
                        cause -> TrustErrors.isRevoked(cause) ? Future.succeededFuture() : Future.failedFuture(cause)));
    }

    @Command(
            name = "logout",
            description =
                    "Deletes the key and the addresses that login has saved. 'rollcall revoke' ends the operator in the cluster.",
            footer = {"", "Example: rollcall logout"})
    static final class Logout extends BaseCommand implements Runnable {
        @Override
        public void run() {
            Path directory = directory(this);
            try {
                boolean existed = Files.exists(directory);
                PrivateFiles.deleteTree(directory);
                out().println(existed ? "logged out" : "not logged in");
            } catch (IOException e) {
                throw new CommandException("cannot delete " + directory + ": " + e.getMessage());
            }
        }
    }
}
