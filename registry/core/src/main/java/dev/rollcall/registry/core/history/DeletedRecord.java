package dev.rollcall.registry.core.history;

import dev.rollcall.client.syntax.Authority;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.agents.ExternalNode;
import dev.rollcall.registry.core.register.ExternalService;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.core.store.mirror.TimedStore;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InvalidServiceException;
import dev.rollcall.registry.model.ServiceDefinition;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.registry.model.Status;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A deleted key that held a definition of an operator.
 *
 * @param name of the service, instance, node or site, or of a setting of this site
 * @param content a short form of the last value; empty if it is unknown
 */
record DeletedRecord(Kind kind, String key, long revision, String name, String content) {
    static final List<String> PREFIXES =
            List.of(InstanceRecord.INSTANCES, ExternalService.PREFIX, ExternalNode.PREFIX, SiteLink.DEFINITIONS);

    private static final String DELETED = "deleted from the store";
    private static final int MAX_KEY_LENGTH = 1_024;

    enum Kind {
        RULES("rules of services", InstanceRecord.INSTANCES),
        EXTERNAL("external services", ExternalService.PREFIX),
        NODE("external nodes", ExternalNode.PREFIX),
        LINK("links to sites", SiteLink.DEFINITIONS),
        SITE("settings of this site", SiteDirectory.PREFIX);

        final String subject;
        private final String prefix;

        Kind(String subject, String prefix) {
            this.subject = subject;
            this.prefix = prefix;
        }
    }

    /** Returns null for a key that agents write again, or never read. */
    static @Nullable DeletedRecord of(Pair deleted) {
        String key = deleted.key();
        String service = ServiceRules.serviceOf(key);
        if (service != null) {
            return new DeletedRecord(Kind.RULES, key, deleted.modRevision(), service, "");
        }
        if (key.equals(SiteDirectory.NAME_KEY) || key.equals(SiteDirectory.DEFAULTS_KEY)) {
            String name = key.equals(SiteDirectory.NAME_KEY) ? "the name" : "the default rule";
            return new DeletedRecord(Kind.SITE, key, deleted.modRevision(), name, "");
        }
        for (Kind kind : List.of(Kind.EXTERNAL, Kind.NODE, Kind.LINK)) {
            if (key.startsWith(kind.prefix) && key.length() <= MAX_KEY_LENGTH) {
                String name = key.substring(kind.prefix.length());
                return kind != Kind.EXTERNAL || isInstance(name)
                        ? new DeletedRecord(kind, key, deleted.modRevision(), printable(name), "")
                        : null;
            }
        }
        return null;
    }

    private static boolean isInstance(String name) {
        String[] parts = name.split("/", -1);
        return parts.length == 2 && DnsLabel.isLegal(parts[0]) && DnsLabel.isLegal(parts[1]);
    }

    private static String printable(String text) {
        return PlainText.escape(InstanceChange.shortened(text));
    }

    /**
     * Returns this record with its content; none if a command has deleted it. Fails if the earlier revision cannot be read.
     *
     * @param group the deletions of this kind at about the same time
     */
    Future<Optional<DeletedRecord>> explain(TimedStore store, List<DeletedRecord> group) {
        return switch (kind) {
            case RULES, SITE ->
                // A command empties the rules before it deletes their key.
                store.find(key, revision - 1)
                        .map(last -> last.map(this::describe)
                                .filter(text -> !text.isEmpty())
                                .map(this::with));
            case EXTERNAL ->
                // A deregistration drains the instance in the same transaction.
                store.find(InstanceRecord.INSTANCES + name, revision)
                        .compose(record -> record.isPresent() && record.get().modRevision() == revision
                                ? Future.succeededFuture(Optional.empty())
                                : store.find(key, revision - 1)
                                        .map(last ->
                                                last.map(DeletedRecord::address).map(this::with)));
            case NODE ->
                // A deregistration deletes one node, and nothing else.
                isDeletedToo(store, History.RECORDER_KEY)
                        .map(all -> Optional.of(this).filter(one -> all || hasCompany(group)));
            case LINK ->
                // A removal deletes the state too, but never the mark. The value is not read, because it has secrets.
                store.find(SiteDirectory.LINKS + name, revision)
                        .compose(state -> state.isPresent()
                                ? Future.succeededFuture(true)
                                : isDeletedToo(store, SiteDirectory.IN_USE_KEY))
                        .map(lost -> Optional.of(this).filter(one -> lost));
        };
    }

    private boolean hasCompany(List<DeletedRecord> group) {
        return group.stream().filter(other -> other.revision == revision).count() > 1;
    }

    private Future<Boolean> isDeletedToo(TimedStore store, String other) {
        return store.find(other, revision)
                .compose(after -> after.isPresent()
                        ? Future.succeededFuture(false)
                        : store.find(other, revision - 1).map(Optional::isPresent));
    }

    private String describe(Pair last) {
        if (key.equals(SiteDirectory.NAME_KEY)) {
            return last.value();
        }
        ServiceRules rules = ServiceRules.decode(last.value());
        List<String> parts = new ArrayList<>();
        if (!rules.split().isEmpty()) {
            parts.add("split " + rules.split());
        }
        if (rules.failover() != null) {
            parts.add("failover " + rules.failover());
        }
        if (rules.protectBelow() > 0) {
            parts.add("protect --below " + rules.protectBelow() + "%");
        }
        return String.join("; ", parts);
    }

    private static String address(Pair last) {
        try {
            ServiceDefinition definition = ExternalService.decode(last).definition();
            return new Authority(String.valueOf(definition.address()), definition.port()).toString();
        } catch (InvalidServiceException invalid) {
            return "";
        }
    }

    private DeletedRecord with(String text) {
        return new DeletedRecord(kind, key, revision, name, printable(text));
    }

    String text() {
        return content.isEmpty() ? name : name + " (" + content + ")";
    }

    /** Returns the command that reads the keys of this kind as they were before. */
    String command() {
        return "etcdctl get --prefix " + kind.prefix + " --rev " + (revision - 1);
    }

    InstanceChange event() {
        String was = content.isEmpty() ? "" : ": " + content;
        return switch (kind) {
            case RULES -> {
                EventType type = content.startsWith("failover")
                        ? EventType.FAILOVER
                        : content.startsWith("protect") ? EventType.PROTECT : EventType.SPLIT;
                yield event(name, "", type, "the rules were " + DELETED + was);
            }
            case EXTERNAL -> {
                String[] parts = name.split("/", 2);
                yield event(parts[0], parts[1], EventType.DEREGISTERED, "the definition was " + DELETED + was);
            }
            case NODE -> ofSite(name, "the external node was " + DELETED);
            case LINK -> ofSite(name, "the link to " + name + " was " + DELETED);
            case SITE -> ofSite("", name + " of this site was " + DELETED + was);
        };
    }

    /** Returns the event for the records of this kind that get none of their own. */
    InstanceChange eventOfFurther(long count) {
        return ofSite("", count + " more " + kind.subject + " were " + DELETED + ": " + command());
    }

    private InstanceChange ofSite(String instance, String reason) {
        return event(InstanceChange.SITES, instance, EventType.SITE, reason);
    }

    private InstanceChange event(String service, String instance, EventType type, String reason) {
        Status status = type == EventType.DEREGISTERED ? Status.DRAINING : Status.PASSING;
        return new InstanceChange(revision, service, instance, "", type, status, "", reason, "", "", "");
    }
}
