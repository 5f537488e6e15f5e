package dev.rollcall.agent.testing.it.shipped;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ControlPlane;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.pointer.JsonPointer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Turns a container of a stored pod into command lines, with the variables and the Secrets that a kubelet would give it. */
final class PodContainer {
    private static final Pattern REFERENCE = Pattern.compile("\\$\\$|\\$\\((\\w+)\\)");
    private static final String ENTRY_POINT = "/opt/rollcall/bin/rollcall";

    final JsonObject spec;
    final Map<String, String> variables = new LinkedHashMap<>();
    private final JsonObject pod;
    private final Map<String, String> replacements = new LinkedHashMap<>();

    /** @param pointer of the container in the spec of the pod, such as {@code /containers/0} */
    PodContainer(JsonObject pod, String pointer) {
        this.pod = pod;
        this.spec = (JsonObject) at(pod, "/spec" + pointer);
        for (JsonObject variable : objects(spec, "env")) {
            String field = (String) at(variable, "/valueFrom/fieldRef/fieldPath");
            variables.put(
                    variable.getString("name"), field == null ? expand(variable.getString("value", "")) : field(field));
        }
    }

    static Object at(JsonObject object, String pointer) {
        return JsonPointer.from(pointer).queryJson(object);
    }

    static List<JsonObject> objects(JsonObject parent, String list) {
        return parent.getJsonArray(list, JsonArray.of()).stream()
                .map(JsonObject.class::cast)
                .toList();
    }

    private String field(String path) {
        Matcher label = Pattern.compile("metadata\\.labels\\['(.*)']").matcher(path);
        return label.matches()
                ? ((JsonObject) at(pod, "/metadata/labels")).getString(label.group(1), "")
                : (String) Objects.requireNonNull(at(pod, "/" + path.replace('.', '/')), path);
    }

    private String expand(String text) {
        return REFERENCE
                .matcher(text)
                .replaceAll(found -> Matcher.quoteReplacement(
                        found.group(1) == null ? "$" : variables.getOrDefault(found.group(1), found.group())));
    }

    /** The words after the entry point of the image. */
    List<String> arguments() {
        List<?> words = spec.containsKey("command")
                ? spec.getJsonArray("command").stream().skip(1).toList()
                : spec.getJsonArray("args", JsonArray.of("agent")).stream().toList();
        return words.stream().map(word -> expand((String) word)).toList();
    }

    /** Replaces a text in variables and arguments, because the processes of a test share their network and their files. */
    PodContainer replace(String text, String replacement) {
        replacements.put(text, replacement);
        return this;
    }

    /** Creates the volumes below a directory. */
    PodContainer mount(ControlPlane kubernetes, Path root) throws Exception {
        variables.put("ROLLCALL_DATA_DIR", "/data/rollcall"); // as in the image
        for (String path : List.of("/data", "/dev/shm")) {
            replace("=" + path, "=" + Files.createDirectories(Path.of(root + path)));
        }
        for (JsonObject mount : objects(spec, "volumeMounts")) {
            Path directory = Files.createDirectories(Path.of(root + mount.getString("mountPath")));
            replace("=" + mount.getString("mountPath"), "=" + directory);
            for (JsonObject volume : objects(pod.getJsonObject("spec"), "volumes")) {
                if (volume.getString("name").equals(mount.getString("name"))) {
                    writeSecrets(kubernetes, volume, directory);
                }
            }
        }
        return this;
    }

    private void writeSecrets(ControlPlane kubernetes, JsonObject volume, Path directory) throws Exception {
        for (JsonObject source : objects(volume.getJsonObject("projected", JsonObject.of()), "sources")) {
            writeSecrets(kubernetes, source, directory);
        }
        JsonObject secret = volume.getJsonObject("secret");
        if (secret == null) {
            return;
        }
        String name = secret.getString("secretName", secret.getString("name"));
        JsonObject data = kubernetes
                .get("/api/v1/namespaces/" + field("metadata.namespace") + "/secrets/" + name)
                .getJsonObject("data");
        List<JsonObject> items = secret.containsKey("items")
                ? objects(secret, "items")
                : data.fieldNames().stream()
                        .map(key -> JsonObject.of("key", key, "path", key))
                        .toList();
        for (JsonObject item : items) {
            Files.write(
                    directory.resolve(item.getString("path")),
                    Base64.getDecoder().decode(data.getString(item.getString("key"))));
        }
    }

    String[] command() {
        return line(ENTRY_POINT, arguments());
    }

    /** Only a hook that begins with the entry point finds Rollcall, so a shell cannot start a second JVM unnoticed. */
    String[] preStop() {
        List<String> words = ((JsonArray) at(spec, "/lifecycle/preStop/exec/command"))
                .stream().map(String.class::cast).toList();
        return line(words.get(0), words.subList(1, words.size()));
    }

    /** Returns the command of the readiness probe. */
    String[] readinessProbe() {
        List<String> words = ((JsonArray) at(spec, "/readinessProbe/exec/command"))
                .stream().map(word -> expand((String) word)).toList();
        return line(words.get(0), words.subList(1, words.size()));
    }

    private String[] line(String program, List<String> arguments) {
        List<String> line = new ArrayList<>(List.of("env"));
        variables.forEach((name, value) -> line.add(name + "=" + value));
        line.addAll(program.equals(ENTRY_POINT) ? AgentProcess.rollcall() : List.of(program));
        line.addAll(arguments);
        replacements.forEach((text, replacement) -> line.replaceAll(word -> word.replace(text, replacement)));
        return line.toArray(String[]::new);
    }
}
