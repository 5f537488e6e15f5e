package dev.rollcall.registry.core.history;

import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.core.store.KeyValue.Change;
import dev.rollcall.registry.core.store.KeyValue.Pair;
import dev.rollcall.registry.model.AppliedMark;
import dev.rollcall.registry.model.DnsLabel;
import dev.rollcall.registry.model.InstanceRecord;
import dev.rollcall.registry.model.InstanceUsers;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.ServiceRules;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.Status;
import dev.rollcall.registry.model.StoredRules;
import io.vertx.core.json.DecodeException;
import io.vertx.core.json.JsonObject;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Derives the events that concern a whole service or a site from the changes of their keys. Has no clock and no I/O. */
final class ServiceEvents {
    private static final int MAX_VALUE_LENGTH = 32 << 10;
    private static final int MAX_ENDED = 100;

    /** The services whose rules have ended with a record that names the user. The deletion that follows is no further event. */
    private final Set<String> ended = new HashSet<>();

    private SiteDirectory sites = SiteDirectory.of("");

    /** Adds a stored key without an event. */
    void add(Pair pair) {
        sites = sites.with(pair.key(), pair.value());
    }

    /** Returns null for any other key, and if nothing of interest has changed. */
    @Nullable
    InstanceChange apply(Change change) {
        Pair pair = change.pair();
        String key = pair.key();
        String ruled = key.equals(SiteDirectory.DEFAULTS_KEY) ? InstanceChange.SITES : ServiceRules.serviceOf(key);
        if (ruled != null) {
            return ended.remove(ruled) && change.deleted() ? null : rules(ruled, change);
        }
        if (key.startsWith(AppliedMark.PREFIX)) {
            return applied(pair);
        }
        String service = key.substring(key.lastIndexOf('/') + 1);
        if (!DnsLabel.isLegal(service)) {
            return site(change);
        }
        if (key.equals(ActiveFailovers.PREFIX + service)) {
            String reason = change.deleted() ? "no longer fails over" : "fails over to " + pair.value();
            return event(pair, service, "", EventType.FAILOVER, reason, "");
        }
        if (key.equals(InstanceRecord.INSTANCES + service) && fields(change).containsKey("lossConfirmed")) {
            String user = fields(change).getValue("user") instanceof String name ? name : "";
            return event(pair, service, "", EventType.CONFIRMED, "the lost instances are gone", user);
        }
        return null;
    }

    private static @Nullable InstanceChange applied(Pair pair) {
        AppliedMark mark = AppliedMark.decode(pair.key(), pair.value());
        if (mark == null) {
            return null;
        }
        String what = mark.setting().title() + (mark.setting().value() == null ? " is removed" : " is applied");
        return event(pair, InstanceChange.SITES, "", EventType.SITE, what, mark.user());
    }

    /** Adds the reason that an operator has given for the change of a stored value. */
    static InstanceChange withGivenReason(InstanceChange event, Pair pair) {
        if (pair.value().contains(AppliedMark.REASON)
                && fields(new Change(pair, false)).getValue(AppliedMark.REASON) instanceof String given
                && !given.isEmpty()) {
            String why = PlainText.escape(InstanceChange.shortened(given));
            String what = JsonReader.shortened(event.reason());
            boolean fits = event.reason().length() + why.length() < InstanceChange.MAX_TEXT_LENGTH - 1;
            return event.with(event.type(), what.isEmpty() ? why : (fits ? event.reason() : what + "..") + ": " + why);
        }
        return event;
    }

    private @Nullable InstanceChange rules(String service, Change change) {
        Pair pair = change.pair();
        ServiceRules rules = change.deleted() ? ServiceRules.NONE : ServiceRules.decode(pair.value());
        boolean isDefault = service.equals(InstanceChange.SITES);
        Object changed = fields(change).getValue("changed");
        if (StoredRules.OWNER_CHANGED.equals(changed)) {
            return null;
        }
        EventType type = isDefault || EventType.FAILOVER.text().equals(changed)
                ? EventType.FAILOVER
                : EventType.PROTECT.text().equals(changed) ? EventType.PROTECT : EventType.SPLIT;
        String reason =
                rules.split().isEmpty() ? "the split has ended" : rules.split().toString();
        if (!rules.problem().isEmpty()) {
            reason = "the rules are ignored: " + rules.problem();
        } else if (type == EventType.FAILOVER) {
            reason = (isDefault ? "the default rule is " : "the rule is ")
                    + Objects.toString(rules.failover(), "removed");
        } else if (type == EventType.PROTECT) {
            reason = "the rule is " + (rules.protectBelow() == 0 ? "removed" : "--below " + rules.protectBelow() + "%");
        } else if (change.deleted()) {
            reason = "all rules of the service are deleted";
        }
        if (rules.isEmpty() && !change.deleted() && ended.size() < MAX_ENDED) {
            ended.add(service);
        }
        return event(pair, service, "", type, reason, rules.user());
    }

    private @Nullable InstanceChange site(Change change) {
        Pair pair = change.pair();
        SiteDirectory before = sites;
        sites = sites.with(pair.key(), change.deleted() ? null : pair.value());
        if (!sites.name().equals(before.name())) {
            String reason = sites.name().isEmpty() ? "this site has no name" : "this site is named " + sites.name();
            return event(pair, InstanceChange.SITES, sites.name(), EventType.SITE, reason, "");
        }
        String site = pair.key().substring(pair.key().lastIndexOf('.') + 1);
        LinkState link = sites.links().get(site);
        if (describe(link).equals(describe(before.links().get(site)))) {
            return null;
        }
        String problem = link == null || link.problem().isEmpty() ? "" : ": " + link.problem();
        String reason = "the link to " + site + " is " + describe(link) + problem;
        return event(pair, InstanceChange.SITES, site, EventType.SITE, reason, "");
    }

    private static String describe(@Nullable LinkState link) {
        if (link == null) {
            return "removed";
        }
        LinkState.Phase phase = link.phase();
        return phase == LinkState.Phase.CONNECTING ? "added" : phase.text();
    }

    /** Returns no fields for a value that another program has written. */
    private static JsonObject fields(Change change) {
        String value = change.pair().value();
        try {
            return new JsonObject(change.deleted() || value.length() > MAX_VALUE_LENGTH ? "{}" : value);
        } catch (DecodeException malformed) {
            return new JsonObject();
        }
    }

    private static InstanceChange event(
            Pair cause, String service, String site, EventType type, String reason, String user) {
        Status status = type == EventType.CONFIRMED ? Status.CRITICAL : Status.PASSING;
        String why = PlainText.escape(InstanceChange.shortened(reason));
        String by = InstanceUsers.truncated(user);
        return new InstanceChange(cause.modRevision(), service, site, "", type, status, "", why, by, "", "");
    }
}
