package dev.rollcall.agent.cli;

import dev.rollcall.agent.storeclient.identity.InvitationLine;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.platform.settings.Values;
import dev.rollcall.storage.api.HolderKind;
import dev.rollcall.storage.api.InviteRequest;
import dev.rollcall.storage.api.InviteResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "invite",
        description = {
            "Prints the line with which a host, a voter, an operator or another site joins this cluster.",
            "It serves once and for an hour. Keep it secret until it is used."
        },
        footer = {
            "",
            "Example: rollcall invite --services web",
            "         rollcall invite --voter",
            "         rollcall invite --operator alice"
        })
final class InviteCommand extends RemoteCommand implements Runnable {
    @Option(
            names = "--services",
            paramLabel = "NAME,..",
            split = Values.COMMA,
            splitSynopsisLabel = ",",
            hideParamSyntax = true,
            description = "what the host may register: names, or prefixes that end with * (default: it only looks up)")
    private List<String> services = new ArrayList<>();

    @Option(names = "--voter", description = "the host gets a copy of the store, and votes when the cluster needs it")
    private boolean voter;

    @Option(names = "--operator", paramLabel = "NAME", description = "for 'rollcall login', with the role root")
    private @Nullable String operator;

    @Option(
            names = "--site",
            paramLabel = "NAME",
            description = "for 'rollcall site add' at that site, which may read the instances")
    private @Nullable String site;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "of the host, which replaces an enrolled one with that name")
    private String name = "";

    @Option(names = "--ephemeral", description = "the host has no lasting disk, and is forgotten when it is gone")
    private boolean ephemeral;

    @Option(
            names = "--uses",
            paramLabel = "N",
            description = "number of hosts that it admits (default: ${DEFAULT-VALUE})")
    private int uses = 1;

    @Option(
            names = "--ttl",
            paramLabel = "TIME",
            description = "time until it expires, such as 10m or 30d (default: 1h)")
    private Duration ttl = Duration.ofHours(1);

    @Override
    public void run() {
        refuseIf(
                Stream.of(voter, operator != null, site != null)
                                .filter(given -> given)
                                .count()
                        > 1,
                "use only one of --voter, --operator and --site");
        refuseIf(
                (operator != null || site != null) && (!name.isEmpty() || !services.isEmpty()),
                "--name and --services are for hosts");
        refuseIf(
                ephemeral && (voter || operator != null || site != null),
                "--ephemeral is for hosts that are no voters");
        refuseIf(ttl.toSeconds() < 1, "--ttl must be at least 1s");
        requireRange("--uses", uses, Integer.MAX_VALUE);
        services.forEach(service -> parse("--services: ", () -> Roles.keysOf(service.strip())));
        InviteRequest.Builder request = InviteRequest.newBuilder()
                .setKind(voter ? HolderKind.VOTER : HolderKind.HOST)
                .setName(name)
                .addAllServices(services.stream().map(String::strip).toList())
                .setEphemeral(ephemeral)
                .setUses(uses)
                .setTtlSeconds(ttl.toSeconds());
        String other = site;
        if (operator != null) {
            request.setKind(HolderKind.OPERATOR).setName(operator);
        } else if (other != null) {
            request.setKind(HolderKind.SITE).setName(parse("--site: ", () -> SiteDirectory.requireName(other)));
        }
        InviteResponse response = send(EtcdMethod.INVITE, request.build(), InviteResponse.parser());
        String line = InvitationLine.encode(response.getText());
        printResult(IdentityRows.encode(response.getInvitation()).put("invitation", line), line);
    }
}
