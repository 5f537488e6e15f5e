package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.settings.Grants;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.agent.transport.call.Roles;
import dev.rollcall.registry.model.AppliedMark;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.KeyRule;
import dev.rollcall.registry.model.ServiceInstance;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.model.StoredRules;
import dev.rollcall.storage.api.AuthRoleListRequest;
import dev.rollcall.storage.api.AuthRoleListResponse;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.EtcdException;
import dev.rollcall.storage.api.GrantListRequest;
import dev.rollcall.storage.api.GrantListResponse;
import dev.rollcall.storage.api.GrpcStatus;
import dev.rollcall.storage.api.KeyValue;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.Role;
import dev.rollcall.storage.api.User;
import dev.rollcall.storage.api.UserNames;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The settings that a cluster has. Reading them needs read permission for {@code rollcall/}, and shows no secret. */
final class ClusterSettings {
    final List<Setting> all = new ArrayList<>();

    /** Those that end with an invitation's key or that only Consul's API can write. A dump leaves them out. */
    final Set<Setting> ofOthers = new HashSet<>();

    /** The labels of the services that have instances. */
    final Set<String> services = new TreeSet<>();

    final Set<String> hosts = new HashSet<>();

    /** With their secrets, if the caller may read those. */
    final Map<String, SiteLink> links = new HashMap<>();

    private final SettingsCommand command;
    private final Map<String, List<KeyValue>> records = new HashMap<>();
    private final Map<String, List<ServiceInstance>> decoded = new HashMap<>();
    private final Map<Setting, Setting> marks = new HashMap<>();

    private ClusterSettings(SettingsCommand command) {
        this.command = command;
    }

    /**
     * @param withGrants whether the caller needs them even if no owner has applied any
     * @param keepsInstances selects the services for {@link #instancesOf}, beside those with a split
     */
    static ClusterSettings read(SettingsCommand command, boolean withGrants, Predicate<String> keepsInstances) {
        // Any member responds to this, so an election does not pass for a wrong endpoint.
        command.patiently(() -> command.withStore(calls -> calls.call(
                EtcdMethod.RANGE,
                KeyRange.key(ByteString.copyFromUtf8(KeyRule.KEY))
                        .request()
                        .setSerializable(true)
                        .setCountOnly(true)
                        .build(),
                RangeResponse.parser())));
        return command.patiently(() -> command.withStore(calls -> {
            ClusterSettings read = new ClusterSettings(command);
            calls.scan(AppliedMark.PREFIX, read::addMark);
            calls.scan(InstanceRecord.INSTANCES, pair -> read.addRecord(pair, keepsInstances));
            KeyRuleStore.Stored.read(calls).rules().forEach(rule -> read.addMarked(rule.setting()));
            read.addLinks(calls);
            if (withGrants || read.marks.keySet().stream().anyMatch(mark -> mark.kind() == Setting.Kind.GRANT)) {
                read.addGrants(calls);
            }
            read.addExternal();
            return read;
        }));
    }

    /** Returns only the grants, without their owners. */
    static List<Setting> grants(SettingsCommand command) {
        ClusterSettings read = new ClusterSettings(command);
        return command.withStore(calls -> {
            read.addGrants(calls);
            return read.all;
        });
    }

    List<ServiceInstance> instancesOf(String service) {
        return decoded.computeIfAbsent(
                service,
                first -> records.getOrDefault(service, List.of()).stream()
                        .flatMap(pair -> Stream.ofNullable(InstanceRecord.decodeOrNull(
                                pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8())))
                        .toList());
    }

    private void addMark(KeyValue pair) {
        AppliedMark mark =
                AppliedMark.decode(pair.getKey().toStringUtf8(), pair.getValue().toStringUtf8());
        if (mark != null) {
            marks.put(mark.setting().absent(), mark.setting());
        }
    }

    private void addMarked(Setting setting) {
        Setting mark = marks.getOrDefault(setting.absent(), setting);
        all.add(mark.hasValueOf(setting) ? mark : setting);
    }

    /** The rules of a service precede its instances. */
    private void addRecord(KeyValue pair, Predicate<String> keepsInstances) {
        String key = pair.getKey().toStringUtf8();
        String ruled = key.equals(SiteDirectory.DEFAULTS_KEY) ? "" : ServiceRules.serviceOf(key);
        String[] parts = key.split("/", -1);
        if (ruled != null) {
            addRules(StoredRules.decode(ruled, pair.getValue().toStringUtf8()));
        } else if (parts.length == 4 && DnsLabel.isLegal(parts[2])) {
            services.add(parts[2]);
            if (records.containsKey(parts[2]) || keepsInstances.test(parts[2])) {
                records.computeIfAbsent(parts[2], first -> new ArrayList<>()).add(pair);
            }
        }
    }

    private void addRules(StoredRules stored) {
        if (!stored.rules().problem().isEmpty()) {
            command.report("the rules of " + stored.service() + " are ignored: "
                    + stored.rules().problem());
        }
        Stream.of(Setting.Kind.values())
                .filter(kind -> stored.service().isEmpty() ? kind == Setting.Kind.FAILOVER : kind.isRule())
                .map(stored::get)
                .filter(rule -> rule.value() != null)
                .forEach(all::add);
        if (!stored.rules().split().isEmpty()) {
            records.put(stored.service(), new ArrayList<>());
        }
    }

    /** Only root can read the definitions. The importer repeats them in its reports, without their secrets. */
    private void addLinks(BlockingEtcdClient calls) {
        RangeRequest definitions = KeyRange.prefix(ByteString.copyFromUtf8(SiteLink.DEFINITIONS))
                .request()
                .build();
        RangeResponse found =
                calls.callUnless(EtcdError.PERMISSION_DENIED, EtcdMethod.RANGE, definitions, RangeResponse.parser());
        Consumer<KeyValue> add = pair -> {
            String site = pair.getKey().toStringUtf8().replaceFirst(".*/", "");
            SiteLink link = SiteLink.decode(pair.getValue().toStringUtf8());
            links.put(site, link);
            addMarked(new Setting(Setting.Kind.LINK, site, link.withoutSecrets(), ""));
        };
        if (found == null) {
            calls.scan(SiteLink.REPORTS, add);
        } else {
            found.getKvsList().forEach(add);
        }
    }

    private void addGrants(BlockingEtcdClient calls) {
        GrantListResponse list = listGrants(calls);
        for (GrantListResponse.Grantee grantee : list.getGranteesList()) {
            if (grantee.getUser().startsWith(UserNames.HOST)) {
                hosts.add(grantee.getUser());
            }
            for (String name : grantee.getRolesList()) {
                Role named =
                        Role.newBuilder().setName(ByteString.copyFromUtf8(name)).build();
                Role role = list.getSyncsList().stream()
                        .filter(sync -> sync.getName().equals(named.getName()))
                        .findFirst()
                        .orElse(named);
                Setting grant = Grants.of(grantee.getUser(), role);
                if (Grants.isKnown(grant)) {
                    addMarked(grant);
                }
                if (grantee.getInvitedRolesList().contains(name)) {
                    ofOthers.add(grant.absent());
                }
            }
        }
    }

    /** etcd lists users only for root. */
    private GrantListResponse listGrants(BlockingEtcdClient calls) {
        try {
            return calls.callOrThrow(
                    EtcdMethod.GRANT_LIST, GrantListRequest.getDefaultInstance(), GrantListResponse.parser());
        } catch (EtcdException e) {
            if (e.code() != GrpcStatus.UNIMPLEMENTED) {
                throw e.code() == GrpcStatus.PERMISSION_DENIED
                        ? new CommandException(e.text())
                        : CommandException.unavailable(e.text());
            }
        }
        if (!isRoot(calls)) {
            throw new CommandException(
                    "permission denied: this store lists its grants only for a user with the role root");
        }
        GrantListResponse.Builder list = GrantListResponse.newBuilder();
        for (User user : AuthListCommand.users(calls).getUsersList()) {
            list.addGranteesBuilder().setUser(user.getName().toStringUtf8()).addAllRoles(user.getRolesList());
            user.getRolesList().stream()
                    .filter(role -> role.startsWith(Roles.SYNC))
                    .forEach(role -> list.addSyncsBuilder()
                            .setName(ByteString.copyFromUtf8(role))
                            .addAllKeyPermission(command.permissionsOf(role)));
        }
        return list.build();
    }

    static boolean isRoot(BlockingEtcdClient calls) {
        var request = AuthRoleListRequest.getDefaultInstance();
        return calls.callUnless(
                        EtcdError.PERMISSION_DENIED, EtcdMethod.ROLE_LIST, request, AuthRoleListResponse.parser())
                != null;
    }

    private void addExternal() {
        for (JsonReader one : command.agentHttp().list("/v1/settings/external", "instances")) {
            Setting setting = external(one.object("value"), one.text("owner"));
            all.add(setting);
            if (!one.flag("portable")) {
                ofOthers.add(setting.absent());
            }
        }
    }

    /** @param value as an agent has completed it */
    static Setting external(JsonObject value, String owner) {
        return new Setting(
                Setting.Kind.EXTERNAL, value.getString("service") + "/" + value.getString("id"), value, owner);
    }
}
