package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.http.LinkProblems;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.storeclient.identity.TrustClient;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.agent.transport.tls.HolderKey;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.registry.model.JsonInput;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.platform.process.Interruption;
import dev.rollcall.registry.platform.settings.TextFile;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.CertificateResponse;
import dev.rollcall.storage.api.EnrollRequest;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.InvitationText;
import dev.rollcall.storage.api.RequestOp;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "add",
        description = {
            "Links this cluster to another, whose instances a voter then copies. The other site only has to be readable.",
            "An existing link is replaced. If the new one does not work, nothing changes."
        },
        footer = {"", "Example: rollcall site add west --join 10.2.0.1:2379,10.2.0.2:2379"})
final class SiteAddCommand extends SiteCommand.Change {
    private static final long POLL_MS = 100;
    private static final int MAX_REPORTED = 10;
    /** A large copy can take longer, as long as its importer reports progress. */
    private static final int MAX_POLLS = 600;

    @Option(
            names = "--join",
            required = true,
            paramLabel = "INVITATION|URL,..",
            description = "the line of 'rollcall invite --site' at the other site, or client addresses of its members")
    private String join = "";

    @Option(
            names = "--services",
            split = Values.COMMA,
            splitSynopsisLabel = ",",
            paramLabel = "NAME",
            description = "copies only these (default: all)")
    private List<String> services = new ArrayList<>();

    @Option(names = "--expire-after", paramLabel = "TIME", description = "copies outlast a lost link (default: 24h)")
    private Duration expireAfter = Duration.ofDays(1);

    @Option(names = "--join-token-file", paramLabel = "FILE", description = "has a token of the other site")
    private @Nullable Path tokenFile;

    @Option(names = "--join-user", paramLabel = "NAME", description = "user of the other site")
    private @Nullable String user;

    @Option(names = "--join-password-file", paramLabel = "FILE", description = "has the password of --join-user")
    private @Nullable Path passwordFile;

    @Option(names = "--join-cacert", paramLabel = "FILE", description = "CA certificates of the other site")
    private @Nullable String ca;

    @Option(names = "--join-cert", paramLabel = "FILE", description = "client certificate for the other site")
    private @Nullable String certificate;

    @Option(names = "--join-key", paramLabel = "FILE", description = "private key of --join-cert")
    private @Nullable String key;

    @Option(names = "--force", description = "stores the link untested, and accepts a cluster of another name")
    private boolean force;

    private volatile boolean interrupted;

    @Override
    void change(JsonReader sites) {
        Interruption interruption = new Interruption(() -> interrupted = true);
        try (interruption) {
            add(sites);
        }
    }

    private void add(JsonReader sites) {
        boolean isOwn = site.equals(sites.text("site"));
        refuseIf(isOwn, site + " is this site: choose another name, or rename this one with 'rollcall site name'");
        String previous = get(SiteLink.DEFINITIONS + site);
        if (previous.isEmpty() && sites.children("links").size() >= SiteDirectory.MAX_LINKS) {
            throw new CommandException("a cluster has at most " + SiteDirectory.MAX_LINKS + " links: remove one");
        }
        SiteLink link = parse("", InvitationLine.isOne(join) ? this::linkByInvitation : this::link);
        String definition = parse("", link::encode);
        var stored = execute(
                storing(site, definition, get(SiteDirectory.LINKS + site)).toArray(RequestOp[]::new));
        long revision = stored.getHeader().getRevision();
        JsonReader report = force ? new JsonReader(link.withoutSecrets()) : awaitCopy(revision);
        if (!force && !report.flag("copied")) {
            if (previous.isEmpty()) {
                removeLink();
            } else {
                execute(set(SiteLink.DEFINITIONS + site, previous));
            }
            if (interrupted) {
                // The signal sets the exit code.
                report("interrupted; nothing is changed");
                return;
            }
            throw new CommandException(
                    withAdvice(report.text("problem")) + "; nothing is changed (--force stores the link anyway)");
        }
        execute(set(SiteDirectory.IN_USE_KEY, "true"));
        String outcome = force ? " is stored: see 'rollcall site list'" : " is up";
        printResult(report.source().put("name", site), "the link to " + site + outcome);
        LinkProblems.of(site, report).forEach(this::report);
        if (!force && !services.isEmpty() && report.number("instances") == 0) {
            report("nothing is copied so far: compare --services with 'rollcall services' at " + site);
        } else if (!force) {
            link.services().stream()
                    .filter(this::hasNoCopy)
                    .limit(MAX_REPORTED)
                    .forEach(service -> report(service + " has no instance at " + site + ": check its name"));
        }
        if ((tokenFile != null || user != null || link.secrets().containsKey("key"))
                && !agentHttp().get("/v1/agent", null).flag("authentication")) {
            report("any client of this cluster can read the secrets of the link: see 'rollcall auth init'");
        }
    }

    private boolean hasNoCopy(String service) {
        KeyRange copies = KeyRange.prefix(ByteString.copyFromUtf8(SiteCopy.prefix(site) + service + "/"));
        return execute(TxnParts.get(copies.request().setCountOnly(true)))
                        .getResponses(0)
                        .getResponseRange()
                        .getCount()
                == 0;
    }

    /** The importer does not know the flags of this command. */
    private String withAdvice(String problem) {
        if (certificate == null && problem.contains("client certificate")) {
            return problem + "; give --join-cert and --join-key";
        }
        boolean mayNeedTls = ca == null && problem.startsWith("cannot read");
        return mayNeedTls ? problem + "; check --join, and give --join-cacert if the site uses TLS" : problem;
    }

    private SiteLink link() {
        refuseIf((user == null) != (passwordFile == null), "--join-user and --join-password-file need each other");
        refuseIf(user != null && tokenFile != null, "use either --join-user or --join-token-file");
        TlsOptions tls = new TlsOptions("--join-", ca, certificate, key, false);
        tls.credentials();
        Map<String, String> secrets = new TreeMap<>();
        tls.paths().forEach((name, file) -> secrets.put(name, pem(file)));
        if (tokenFile != null) {
            secrets.put("token", CredentialOptions.requireToken(PasswordFile.read(tokenFile)));
        } else if (user != null && passwordFile != null) {
            secrets.putAll(Map.of("user", user, "password", PasswordFile.read(passwordFile)));
        }
        List<StoreEndpoint> endpoints = tls.parse(join);
        boolean encrypted = endpoints.stream().allMatch(StoreEndpoint::tls);
        refuseIf(!tls.paths().isEmpty() && !encrypted, "certificates need https in --join");
        return link(endpoints, secrets);
    }

    private SiteLink link(List<StoreEndpoint> endpoints, Map<String, String> secrets) {
        List<String> labels = services.stream()
                .map(name -> Labels.of(Labels.requireName("service", name.strip())))
                .distinct()
                .toList();
        return new SiteLink(
                endpoints.stream().map(StoreEndpoint::toString).toList(), labels, expireAfter, secrets, force);
    }

    /** Any voter of this site may follow the other one, so the key is stored with the link. */
    private SiteLink linkByInvitation() {
        refuseIf(
                Stream.of(tokenFile, user, passwordFile, ca, certificate, key).anyMatch(Objects::nonNull),
                "an invitation needs no other --join option");
        InvitationText invitation = InvitationLine.parse(join);
        refuseIf(
                invitation.getKind() != HolderKind.SITE,
                "this invitation is not for a site: use one of 'rollcall invite --site NAME'");
        List<StoreEndpoint> voters = InvitationLine.voters(invitation);
        // A wrong option must not use the invitation up.
        var unused = link(voters, Map.of()).encode();
        HolderKey own = HolderKey.create();
        CertificateResponse enrolled =
                BlockingEtcdClient.once(vertx -> TrustClient.of(vertx, invitation, List.of(), own)
                        .enroll(EnrollRequest.newBuilder().setInvitation(invitation)));
        return link(
                voters,
                Map.of("key", own.pem(), "authorities", enrolled.getRoster().getAuthorities()));
    }

    private static String pem(String file) {
        try {
            return TextFile.read(Path.of(file), 1);
        } catch (IOException e) {
            throw new CommandException(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the first report on this definition that has a result. Only the importer needs a route to the other site. */
    private JsonReader awaitCopy(long revision) {
        String last = "";
        for (int polls = 0; polls < MAX_POLLS && !interrupted; polls++) {
            String value = get(SiteLink.REPORTS + site);
            JsonReader report = new JsonReader(JsonInput.object("the report", value.isEmpty() ? "{}" : value));
            if (report.longNumber("definition") >= revision
                    && (report.flag("copied") || !report.text("problem").isEmpty())) {
                return report;
            }
            polls = value.equals(last) ? polls : 0;
            last = value;
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(POLL_MS));
        }
        return new JsonReader(JsonObject.of(
                "problem", last.isEmpty() ? LinkState.NO_IMPORTER : "the first list takes longer than a minute"));
    }
}
