package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.settings.Declared;
import dev.rollcall.agent.cli.settings.Plan;
import dev.rollcall.agent.cli.settings.Preview;
import dev.rollcall.agent.cli.settings.SettingsFiles;
import dev.rollcall.client.syntax.Labels;
import dev.rollcall.client.syntax.PlainText;
import dev.rollcall.registry.model.JsonReader;
import dev.rollcall.registry.model.Setting;
import dev.rollcall.registry.model.SettingChange;
import dev.rollcall.registry.model.SiteLink;
import dev.rollcall.storage.api.UserNames;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import picocli.CommandLine.Option;

/** Base class of {@code diff} and {@code apply}: reads the files and the cluster, and finds the changes between them. */
abstract class PlanCommand extends SettingsCommand {
    static final int INVALID = 2;

    private static final int MAX_PROBLEMS = 50;

    @Option(
            names = {"-f", "--file"},
            required = true,
            paramLabel = "PATH",
            description = "a file, a directory with its subdirectories, or - for standard input; can be repeated")
    private List<Path> paths = new ArrayList<>();

    @Option(
            names = "--owner",
            paramLabel = "NAME",
            description = "marks the settings of the files as those of this pipeline")
    private String owner = "";

    @Option(names = "--prune", description = "removes the settings of --owner that the files no longer have")
    private boolean prune;

    @Option(names = "--allow-empty", description = "lets --prune accept a path that is missing or has no settings")
    private boolean allowEmpty;

    @Option(names = "--force", description = "takes over the settings of other owners")
    private boolean force;

    private final List<String> problems = new ArrayList<>();

    /**
     * The result of the comparison.
     *
     * @param waiting the changes that need a host that has not joined; the plan lacks them
     */
    record Found(Plan plan, List<Declared> declared, List<SettingChange> waiting, Preview preview) {}

    /** Returns the exit code. */
    abstract int handle(Found found);

    @Override
    final int execute() {
        parse("--owner: ", () -> Setting.requireOwner(owner));
        refuseIf(
                (prune || force) && owner.isEmpty(),
                "--prune and --force need --owner, which limits them to one pipeline");
        refuseIf(allowEmpty && !prune, "--allow-empty needs --prune");
        List<Declared> written = readFiles();
        if (!problems.isEmpty()) {
            return refuse();
        }
        Set<String> named = written.stream()
                .map(Declared::setting)
                .map(PlanCommand::serviceOf)
                .collect(Collectors.toSet());
        boolean hasGrants = written.stream().anyMatch(one -> one.setting().kind() == Setting.Kind.GRANT);
        ClusterSettings cluster = ClusterSettings.read(this, hasGrants, named::contains);
        List<Declared> declared = completed(written);
        Plan whole = Plan.of(declared, cluster.all, new Plan.Options(owner, prune, force));
        problems.addAll(whole.problems());
        whole.drift()
                .forEach(change -> problemOf(change, cluster)
                        .ifPresent(problem -> problems.add(placed(declared, change.to(), problem))));
        if (!problems.isEmpty()) {
            return refuse();
        }
        Map<Boolean, List<SettingChange>> waits = whole.changes().stream()
                .collect(Collectors.partitioningBy(change ->
                        userOf(change).startsWith(UserNames.HOST) && !cluster.hosts.contains(userOf(change))));
        Plan plan = new Plan(Objects.requireNonNull(waits.get(false)), List.of());
        Preview preview = new Preview(plan, cluster.all, cluster.services, cluster::instancesOf);
        return handle(new Found(plan, declared, Objects.requireNonNull(waits.get(true)), preview));
    }

    private static String serviceOf(Setting written) {
        JsonObject external = written.kind() == Setting.Kind.EXTERNAL ? written.value() : null;
        return external == null ? written.name() : Labels.of(external.getString("service"));
    }

    private List<Declared> readFiles() {
        SettingsFiles files = new SettingsFiles();
        for (Path given : paths) {
            Path path = given.toString().equals("-") ? Path.of("/dev/stdin") : given;
            boolean isMissing = !Files.exists(path, LinkOption.NOFOLLOW_LINKS);
            boolean isEmpty = isMissing || !files.add(path);
            String advice = prune ? "; to remove all that " + owner + " has applied from there, add --allow-empty" : "";
            if (!allowEmpty
                    && (isMissing || (isEmpty && prune && files.problems().isEmpty()))) {
                problems.add(given + (isMissing ? " does not exist" : " has no settings") + advice);
            }
        }
        problems.addAll(files.problems());
        return files.settings();
    }

    /** An agent reads the external instances, as it reads any registration. */
    private List<Declared> completed(List<Declared> written) {
        Predicate<Declared> isExternal = one -> one.setting().kind() == Setting.Kind.EXTERNAL;
        Function<Declared, JsonObject> valueOf =
                one -> Objects.requireNonNull(one.setting().value());
        List<Declared> all =
                new ArrayList<>(written.stream().filter(isExternal.negate()).toList());
        AgentHttp http = agentHttp();
        for (List<Declared> batch : batches(written.stream().filter(isExternal).toList(), valueOf)) {
            String body = JsonObject.of("instances", batch.stream().map(valueOf).toList())
                    .encode();
            List<JsonReader> results = patiently(() ->
                            http.send("POST", "/v1/settings/external", body, "instances", AgentHttp.OWNER_TIMEOUT))
                    .children("instances");
            for (int i = 0; i < batch.size(); i++) {
                if (results.get(i).has("problem")) {
                    problems.add(batch.get(i).place() + ": " + results.get(i).text("problem"));
                } else {
                    all.add(new Declared(
                            ClusterSettings.external(results.get(i).object("value"), ""),
                            batch.get(i).place()));
                }
            }
        }
        return all;
    }

    private static String userOf(SettingChange change) {
        JsonObject grant =
                change.to().kind() == Setting.Kind.GRANT ? change.to().value() : null;
        return grant == null ? "" : grant.getString("user");
    }

    private Optional<String> problemOf(SettingChange change, ClusterSettings cluster) {
        JsonObject wanted = change.to().value();
        if (wanted != null && change.to().kind() == Setting.Kind.GRANT) {
            return problemOfUser(userOf(change));
        }
        if (wanted == null || change.to().kind() != Setting.Kind.LINK) {
            return Optional.empty();
        }
        SiteLink stored = cluster.links.get(change.to().name());
        if (stored == null
                && change.to().name().equals(SiteCommand.read(agentHttp()).text("site"))) {
            return Optional.of("that is this site: name only others");
        }
        boolean redirects = stored != null
                && !stored.secrets().isEmpty()
                && !stored.join().containsAll(new JsonReader(wanted).texts("join"));
        return Optional.of("a new address would get the secrets of the link: change it with 'rollcall site add'")
                .filter(problem -> redirects);
    }

    private static String placed(List<Declared> declared, Setting setting, String problem) {
        return placeOf(declared, title -> title.equals(setting.title())) + setting.title() + ": " + problem;
    }

    /** Returns the beginning of a message about the setting with a title; empty if no file has it. */
    static String placeOf(List<Declared> declared, Predicate<String> title) {
        return declared.stream()
                .filter(one -> title.test(one.setting().title()))
                .map(one -> one.place() + ": ")
                .findFirst()
                .orElse("");
    }

    private int refuse() {
        problems.stream().limit(MAX_PROBLEMS).forEach(this::report);
        if (problems.size() > MAX_PROBLEMS) {
            report(problems.size() - MAX_PROBLEMS + " more problems are not shown");
        }
        return INVALID;
    }

    /**
     * Prints the traffic and the totals, which follow the lines of the changes.
     *
     * @param verbs for the totals of added, changed and removed settings, and of those that only get the owner
     */
    final void printSummary(Found found, List<String> verbs) {
        Plan plan = found.plan();
        List<String> warnings = new ArrayList<>(found.preview().warnings(found.declared()));
        found.waiting()
                .forEach(change -> warnings.add(placed(found.declared(), change.to(), "no such host has joined yet")));
        List<Preview.Share> shares = found.preview().shares();
        Table table = new Table("SERVICE", "TAG", "BEFORE", "AFTER", "ENDPOINTS");
        JsonArray traffic = new JsonArray();
        for (Preview.Share one : shares) {
            table.row(
                    one.service(),
                    one.tag().isEmpty() ? "(others)" : one.tag(),
                    Table.percent(one.before()),
                    Table.percent(one.after()),
                    one.endpoints());
            traffic.add(JsonObject.of(
                    "service",
                    one.service(),
                    "tag",
                    one.tag(),
                    "before",
                    one.before(),
                    "after",
                    one.after(),
                    "endpoints",
                    one.endpoints()));
        }
        List<String> actions = plan.drift().stream().map(Plan::action).toList();
        List<Integer> counts = List.of(
                Collections.frequency(actions, "add"),
                Collections.frequency(actions, "change"),
                Collections.frequency(actions, "remove"),
                plan.changes().size() - actions.size());
        String totals = IntStream.range(0, counts.size())
                .filter(i -> counts.get(i) > 0)
                .mapToObj(i -> counts.get(i) + " " + verbs.get(i))
                .collect(Collectors.joining(", "));
        List<JsonObject> changes = plan.drift().stream()
                .map(change -> change.encode().put("action", Plan.action(change)))
                .toList();
        printResult(
                JsonObject.of("changes", changes, "takenOver", counts.get(3), "traffic", traffic, "warnings", warnings),
                (shares.isEmpty() ? "" : "\n" + table.text() + "\n\n") + (totals.isEmpty() ? "no changes" : totals));
        out().flush();
        warnings.forEach(warning -> report("warning: " + warning));
    }

    final void printLine(SettingChange change) {
        if (!json() && !change.keepsValue()) {
            out().println(PlainText.escape(Plan.describe(change)));
        }
    }
}
