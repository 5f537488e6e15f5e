package dev.rollcall.agent.cli;

import dev.rollcall.agent.cli.doctor.AgentApi;
import dev.rollcall.agent.cli.doctor.CheckOutcome;
import dev.rollcall.agent.cli.doctor.Diagnosis;
import dev.rollcall.agent.cli.http.HttpResult;
import dev.rollcall.agent.transport.net.StoreEndpoint;
import dev.rollcall.storage.files.PrivateFiles;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Path;
import java.time.ZoneOffset;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "support-bundle",
        description = {
            "Collects what is needed to examine a problem into a zip file: the output of doctor and, from the given agents and"
                    + " all members, versions, state, metrics, flags, threads and the latest log lines.",
            "It contains names, addresses and the results of failed health checks, but no passwords, tokens, private keys or"
                    + " data of the store."
        },
        footer = {"", "Example: rollcall support-bundle --endpoints n1:2379"})
final class SupportBundleCommand extends RemoteCommand implements Callable<Integer> {
    private static final DateTimeFormatter TIME = DateTimeFormatter.ofPattern("yyyyMMdd-HHmmss", Locale.ROOT);

    /** Paths of the API by file name. */
    private static final List<Map.Entry<String, String>> PAGES = List.of(
            Map.entry("metrics.txt", "/metrics"),
            Map.entry("ready.txt", "/readyz?verbose"),
            Map.entry("version.json", "/version"),
            Map.entry("members.json", "/v1/members"),
            Map.entry("sites.json", "/v1/sites"),
            Map.entry("flags.txt", "/debug/config"),
            Map.entry("threads.txt", "/debug/threads"),
            Map.entry("log.txt", "/debug/log"));

    @Parameters(
            arity = "0..1",
            paramLabel = "FILE",
            description = "file to write, which must not exist (default: rollcall-TIME.zip)")
    private Path file = Path.of("rollcall-" + TIME.format(ZonedDateTime.now(ZoneOffset.UTC)) + ".zip");

    private int complete;
    private boolean unauthorized;

    @Override
    public Integer call() {
        AgentApi api = agentHttp();
        Diagnosis diagnosis;
        try (FileChannel out = PrivateFiles.open(file);
                ZipOutputStream zip = new ZipOutputStream(Channels.newOutputStream(out), StandardCharsets.UTF_8)) {
            diagnosis = Diagnosis.of(api, endpoints(), tls() == null);
            StringWriter text = new StringWriter();
            List<CheckOutcome> checks = DoctorCommand.withIdentities(diagnosis, this);
            DoctorCommand.print(checks, CheckOutcome::isDecisive, new PrintWriter(text, true));
            add(zip, "doctor.txt", text.toString());
            for (StoreEndpoint agent : diagnosis.agents()) {
                addAgent(zip, api, agent);
            }
        } catch (FileAlreadyExistsException e) {
            throw new CommandException(file + " exists: choose another name");
        } catch (IOException e) {
            throw CommandException.cannotWrite(file, file, e);
        }
        if (unauthorized) {
            report(
                    diagnosis.hasAuthority()
                            ? "run this command as an operator: see 'rollcall login'"
                            : "set ROLLCALL_USER=NAME:PASSWORD to a user with the role root");
        }
        int agents = diagnosis.agents().size();
        JsonObject result = JsonObject.of("file", file.toString(), "agents", agents, "complete", complete);
        printResult(result, "saved " + file + ": " + complete + " of " + agents + " agents are complete");
        return complete == 0 ? 1 : 0;
    }

    private void addAgent(ZipOutputStream zip, AgentApi api, StoreEndpoint agent) throws IOException {
        // The same address can be given with and without TLS.
        String directory = (agent.tls() ? "https_" : "") + agent.authority().replaceAll("[^A-Za-z0-9.-]", "_");
        String problem = Diagnosis.whyNoAgent(api, agent, false);
        if (problem != null) {
            report(problem);
            add(zip, directory + "/metrics.txt", "no response: " + problem + "\n");
            return;
        }
        boolean all = true;
        for (Map.Entry<String, String> page : PAGES) {
            String name = directory + "/" + page.getKey();
            HttpResult response;
            try {
                response = api.get(agent, page.getValue());
            } catch (IOException e) {
                report(agent + " does not return " + page.getKey() + ": " + e.getMessage());
                add(zip, name, "no response: " + e.getMessage() + "\n");
                return;
            }
            add(zip, name, response.body());
            if (response.status() != 200 && page.getValue().startsWith("/debug/")) {
                all = false;
                unauthorized |= response.status() == 401;
                report(agent + " does not return " + page.getKey() + ": " + response.detail());
            }
        }
        complete += all ? 1 : 0;
    }

    private static void add(ZipOutputStream zip, String name, String content) throws IOException {
        zip.putNextEntry(new ZipEntry(name));
        zip.write(content.getBytes(StandardCharsets.UTF_8));
        zip.closeEntry();
    }
}
