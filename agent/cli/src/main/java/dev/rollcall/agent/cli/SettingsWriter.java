package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.settings.Grants;
import dev.rollcall.agent.cli.settings.Plan;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.model.AppliedMark;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.IdentifyRequest;
import dev.rollcall.storage.api.IdentifyResponse;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Makes the changes of a {@link Plan}, with the operations of the single commands. Each compares the setting with what was read, so it can
 * be repeated, and it overwrites no later change.
 *
 * @param reason for the history; empty for none
 */
record SettingsWriter(SettingsCommand command, String reason) {
    /** Fails as the changes would for a missing permission or an id of an agent, and changes nothing. */
    void rehearse(List<SettingChange> changes) {
        if (changes.stream().anyMatch(SettingsWriter::needsRoot)
                && !command.patiently(() -> command.withStore(ClusterSettings::isRoot))) {
            Setting first = changes.stream()
                    .filter(SettingsWriter::needsRoot)
                    .findFirst()
                    .orElseThrow()
                    .to();
            throw new CommandException(
                    first.title() + ": permission denied: links, grants and keys need a user with the role root");
        }
        for (List<SettingChange> batch : batches(changes)) {
            if (!needsRoot(batch.get(0))) {
                command.patiently(() -> send(batch, true));
            }
        }
    }

    /** @param done receives the changes as they are made */
    void write(List<SettingChange> changes, Consumer<SettingChange> done) {
        for (List<SettingChange> batch : batches(changes)) {
            command.patiently(() -> needsRoot(batch.get(0)) ? writeAsRoot(batch) : send(batch, false));
            batch.forEach(done);
        }
    }

    private static List<List<SettingChange>> batches(List<SettingChange> changes) {
        return changes.stream()
                .collect(Collectors.groupingBy(Plan::step, TreeMap::new, Collectors.toList()))
                .values()
                .stream()
                .flatMap(step -> SettingsCommand.batches(step, SettingChange::encode).stream())
                .toList();
    }

    private static boolean needsRoot(SettingChange change) {
        return !change.to().kind().isRule() && change.to().kind() != Setting.Kind.EXTERNAL;
    }

    private JsonReader send(List<SettingChange> batch, boolean dryRun) {
        JsonObject body = JsonObject.of(
                "changes", batch.stream().map(SettingChange::encode).toList(), "reason", reason, "dryRun", dryRun);
        return command.agentHttp().send("POST", "/v1/settings", body.encode(), "changes", AgentHttp.OWNER_TIMEOUT);
    }

    /** The owners follow in their marks. If those are cut off, the next run takes the settings over. */
    private TxnResponse writeAsRoot(List<SettingChange> batch) {
        List<SettingChange> ofValues = batch.stream()
                .filter(change -> !change.keepsValue())
                .map(change ->
                        new SettingChange(change.from().ownedBy(""), change.to().ownedBy("")))
                .toList();
        if (!ofValues.isEmpty()) {
            switch (batch.get(0).to().kind()) {
                case LINK -> ofValues.forEach(this::link);
                case GRANT -> grants(ofValues);
                default -> keys(ofValues);
            }
        }
        String user = user();
        TxnResponse marked = execute(batch.stream()
                .map(change -> SiteCommand.Change.set(
                        AppliedMark.key(change.to()), new AppliedMark(change.to(), user, reason).encode())));
        // A deletion cannot tell the history its user, so it follows the mark.
        return batch.get(0).to().value() != null
                ? marked
                : execute(batch.stream().map(change -> SiteCommand.Change.set(AppliedMark.key(change.to()), "")));
    }

    private String user() {
        try {
            return command.withStore(calls -> calls.callOrThrow(
                            EtcdMethod.IDENTIFY, IdentifyRequest.getDefaultInstance(), IdentifyResponse.parser()))
                    .getUser();
        } catch (EtcdException unknownToEtcd) {
            return "";
        }
    }

    private TxnResponse execute(Stream<RequestOp> operations) {
        return execute(TxnRequest.newBuilder().addAllSuccess(operations.toList()));
    }

    private TxnResponse execute(TxnRequest.Builder request) {
        return command.withStore(calls -> calls.call(EtcdMethod.TXN, request.build(), TxnResponse.parser()));
    }

    private static boolean isDue(SettingChange change, List<Setting> current) {
        Setting absent = change.to().absent();
        try {
            return change.isDue(current.stream()
                    .filter(one -> one.absent().equals(absent))
                    .findFirst()
                    .orElse(absent));
        } catch (SettingChange.ConflictException e) {
            throw new CommandException(absent.title() + ": " + e.getMessage());
        }
    }

    private void grants(List<SettingChange> changes) {
        List<Setting> current = ClusterSettings.grants(command);
        for (SettingChange change : changes) {
            JsonObject wanted = change.to().value();
            JsonReader grant = new JsonReader(
                    Objects.requireNonNull(wanted == null ? change.from().value() : wanted));
            if (isDue(change, current)) {
                command.grantOrRevoke(grant.text("user"), Grants.role(grant), wanted == null);
            }
        }
    }

    private void keys(List<SettingChange> changes) {
        List<String> prefixes = changes.stream()
                .map(change -> Objects.requireNonNull(
                        change.to().value() == null
                                ? change.from().value()
                                : change.to().value()))
                .map(rule -> KeyRule.decode(new JsonReader(rule)).prefix())
                .toList();
        new KeyRuleStore(command).change(prefixes, stored -> {
            List<Setting> current = stored.stream().map(KeyRule::setting).toList();
            Map<String, KeyRule> next = new TreeMap<>();
            stored.forEach(rule -> next.put(rule.place(), rule));
            for (SettingChange change : changes) {
                JsonObject wanted = change.to().value();
                if (isDue(change, current)) {
                    next.compute(
                            change.to().name(),
                            (place, old) -> wanted == null ? null : KeyRule.decode(new JsonReader(wanted)));
                }
            }
            return List.copyOf(next.values());
        });
    }

    private KeyValue find(String key) {
        RangeResponse found = execute(Stream.of(
                        TxnParts.get(KeyRange.key(ByteString.copyFromUtf8(key)).request())))
                .getResponses(0)
                .getResponseRange();
        return found.getKvsCount() == 0 ? KeyValue.getDefaultInstance() : found.getKvs(0);
    }

    /** A link keeps its secrets. */
    private void link(SettingChange change) {
        String site = change.to().name();
        KeyValue pair = find(SiteLink.DEFINITIONS + site);
        SiteLink stored = pair.getModRevision() == 0
                ? null
                : SiteLink.decode(pair.getValue().toStringUtf8());
        if (!isDue(
                change,
                List.of(new Setting(Setting.Kind.LINK, site, stored == null ? null : stored.withoutSecrets(), "")))) {
            return;
        }
        var request = TxnRequest.newBuilder()
                .addCompare(TxnParts.modifiedAt(
                        ByteString.copyFromUtf8(SiteLink.DEFINITIONS + site), pair.getModRevision()));
        JsonObject wanted = change.to().value();
        if (wanted == null) {
            request.addAllSuccess(SiteCommand.Change.removalOf(site));
        } else {
            SiteLink given = SiteLink.decode(new JsonReader(wanted));
            Map<String, String> secrets = stored == null ? Map.of() : stored.secrets();
            String definition =
                    new SiteLink(given.join(), given.services(), given.expireAfter(), secrets, given.forced()).encode();
            request.addAllSuccess(SiteCommand.Change.storing(
                            site,
                            definition,
                            find(SiteDirectory.LINKS + site).getValue().toStringUtf8()))
                    .addSuccess(SiteCommand.Change.set(SiteDirectory.IN_USE_KEY, "true"));
        }
        if (!execute(request).getSucceeded()) {
            throw CommandException.unavailable("link " + site + ": other commands change it too");
        }
    }
}
