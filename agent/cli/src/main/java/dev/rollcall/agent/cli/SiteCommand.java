package dev.rollcall.agent.cli;

import com.google.protobuf.ByteString;
import dev.rollcall.agent.cli.doctor.FleetChecks;
import dev.rollcall.agent.cli.http.LinkProblems;
import dev.rollcall.agent.storeclient.KeyRange;
import dev.rollcall.agent.storeclient.TxnParts;
import dev.rollcall.agent.transport.call.EtcdMethod;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.LinkState;
import dev.rollcall.registry.model.SiteCopy;
import dev.rollcall.registry.model.SiteDirectory;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.storage.api.EtcdError;
import dev.rollcall.storage.api.RangeRequest;
import dev.rollcall.storage.api.RangeResponse;
import dev.rollcall.storage.api.RequestOp;
import dev.rollcall.storage.api.TxnRequest;
import dev.rollcall.storage.api.TxnResponse;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "site",
        description =
                "Names this cluster, and links it to others whose services it should see. Changes need the role root.",
        subcommands = {SiteAddCommand.class, SiteCommand.ListAll.class, SiteCommand.Remove.class, SiteCommand.Name.class
        },
        footer = {"", "Example: rollcall site add west --join 10.2.0.1:2379"})
final class SiteCommand {
    static JsonReader read(AgentHttp http) {
        return http.get("/v1/sites", "links");
    }

    /** Changes the keys of one site, which the store permits to root and to the voters. */
    abstract static class Change extends RootCommand implements Runnable {
        @Parameters(paramLabel = "NAME", description = "name of the site, a DNS label")
        String site = "";

        private @Nullable BlockingEtcdClient store;

        /** @param sites the response of {@code /v1/sites} */
        abstract void change(JsonReader sites);

        @Override
        public final void run() {
            parse("", () -> SiteDirectory.requireName(site));
            JsonReader sites = read(agentHttp());
            try (BlockingEtcdClient calls = etcdClient()) {
                store = calls;
                change(sites);
            }
        }

        /** Returns an empty text for a missing key. */
        final String get(String key) {
            TxnResponse read = execute(TxnParts.get(RangeRequest.newBuilder().setKey(ByteString.copyFromUtf8(key))));
            RangeResponse found = read.getResponses(0).getResponseRange();
            return found.getKvsCount() == 0 ? "" : found.getKvs(0).getValue().toStringUtf8();
        }

        final TxnResponse execute(RequestOp... operations) {
            TxnRequest request =
                    TxnRequest.newBuilder().addAllSuccess(List.of(operations)).build();
            TxnResponse response = Objects.requireNonNull(store)
                    .callUnless(EtcdError.PERMISSION_DENIED, EtcdMethod.TXN, request, TxnResponse.parser());
            if (response == null) {
                throw new CommandException("permission denied: changing sites needs a user with the role root");
            }
            return response;
        }

        /** An empty value deletes the key. */
        static RequestOp set(String key, String value) {
            ByteString bytes = ByteString.copyFromUtf8(key);
            return value.isEmpty() ? TxnParts.delete(bytes) : TxnParts.put(bytes, ByteString.copyFromUtf8(value), 0);
        }

        final void removeLink() {
            execute(removalOf(site).toArray(RequestOp[]::new));
        }

        /** The importer writes only while the definition is unchanged, so no copy follows this. */
        static List<RequestOp> removalOf(String site) {
            RequestOp copies = TxnParts.delete(KeyRange.prefix(ByteString.copyFromUtf8(SiteCopy.prefix(site))));
            RequestOp definition = set(SiteLink.DEFINITIONS + site, "");
            return List.of(definition, set(SiteDirectory.LINKS + site, ""), set(SiteLink.REPORTS + site, ""), copies);
        }

        /** @param state that of the link; empty for a new one */
        static List<RequestOp> storing(String site, String definition, String state) {
            String first =
                    LinkState.connecting(System.currentTimeMillis()).encode().encode();
            return List.of(
                    set(SiteLink.DEFINITIONS + site, definition),
                    set(SiteDirectory.LINKS + site, state.isEmpty() ? first : state));
        }
    }

    @Command(
            name = "list",
            description = "Lists this site and its links.",
            footer = {"", "Example: rollcall site list"})
    static final class ListAll extends RootCommand implements Runnable {
        @Override
        public void run() {
            JsonReader sites = read(agentHttp());
            Table table = new Table("SITE", "LINK", "LAG", "INSTANCES", "SERVICES", "IMPORTER", "JOIN");
            table.row(sites.text("site"), "(this site)", "", "", "", "", "");
            for (JsonReader link : sites.children("links")) {
                List<String> services = link.texts("services");
                table.row(
                        link.text("name"),
                        link.text("state"),
                        link.longNumber("lagSeconds") + "s",
                        link.has("instances") ? link.number("instances") : "",
                        services.isEmpty() && link.has("services") ? "all" : String.join(",", services),
                        link.text("importer"),
                        String.join(",", link.texts("join")));
            }
            printResult(sites.source(), table.text());
            out().flush();
            sites.children("links")
                    .forEach(link -> LinkProblems.of(link.text("name"), link).forEach(this::report));
        }
    }

    @Command(
            name = "remove",
            description = "Removes a link with its copies and secrets. The other site is not changed.",
            footer = {"", "Example: rollcall site remove west"})
    static final class Remove extends Change {
        @Override
        void change(JsonReader sites) {
            if (get(SiteLink.DEFINITIONS + site).isEmpty()
                    && get(SiteDirectory.LINKS + site).isEmpty()) {
                printResult(new JsonObject(), "there is no link to " + site);
                return;
            }
            removeLink();
            printResult(JsonObject.of("removed", site), "the link to " + site + " is removed");
            Stream<JsonReader> rules = sites.children("failovers").stream().map(one -> one.child("failover"));
            if (Stream.concat(rules, Stream.of(sites.child("defaultFailover")))
                    .anyMatch(rule -> rule.texts("to").contains(site))) {
                report("rules of failover still name " + site + ", and skip it: see 'rollcall failover'");
            }
        }
    }

    @Command(
            name = "name",
            description = "Gives this cluster its name. Agents with another --datacenter then register nothing.",
            footer = {"", "Example: rollcall site name east"})
    static final class Name extends Change {
        @Option(names = "--force", description = "accepts a name other than the --datacenter of running agents")
        private boolean force;

        @Override
        void change(JsonReader sites) {
            if (!get(SiteLink.DEFINITIONS + site).isEmpty()) {
                throw new CommandException(site + " is a linked site: choose another name");
            }
            List<JsonReader> shutOut = FleetChecks.outside(site, agentHttp(), endpoints());
            if (!shutOut.isEmpty() && !force) {
                throw new CommandException(FleetChecks.withDatacenters(shutOut)
                        + " would register nothing; check --endpoints and the name, or add --force");
            }
            execute(set(SiteDirectory.NAME_KEY, site), set(SiteDirectory.IN_USE_KEY, "true"));
            printResult(JsonObject.of("site", site), "this site is " + site);
            if (!shutOut.isEmpty()) {
                report("these agents now register nothing, and their instances leave: "
                        + FleetChecks.withDatacenters(shutOut));
            }
        }
    }
}
