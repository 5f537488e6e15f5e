package dev.rollcall.agent.testing.it.shipped;

import dev.rollcall.agent.testing.it.AgentProcess;
import dev.rollcall.agent.testing.it.ControlPlane;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.core.json.pointer.JsonPointer;
import java.nio.charset.StandardCharsets;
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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Turns a container of a stored pod into command lines, with the variables and the volumes that a kubelet would give it. */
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
                // No test reads the volume that the API server adds.
                String name = volume.getString("name");
                if (name.equals(mount.getString("name")) && !name.startsWith("kube-api-access-")) {
                    write(kubernetes, volume, directory);
                }
            }
        }
        return this;
    }

    private void write(ControlPlane kubernetes, JsonObject volume, Path directory) throws Exception {
        for (JsonObject source : objects(volume.getJsonObject("projected", JsonObject.of()), "sources")) {
            write(kubernetes, source, directory);
        }
        JsonObject token = volume.getJsonObject("serviceAccountToken");
        if (token != null) {
            Files.writeString(
                    directory.resolve(token.getString("path")), token(kubernetes, token.getString("audience")));
        }
        boolean secret = volume.containsKey("secret");
        JsonObject source = volume.getJsonObject(secret ? "secret" : "configMap");
        if (source == null) {
            return;
        }
        String name = source.getString("secretName", source.getString("name"));
        JsonObject data = kubernetes
                .get(namespace() + (secret ? "/secrets/" : "/configmaps/") + name)
                .getJsonObject("data");
        List<JsonObject> items = source.containsKey("items")
                ? objects(source, "items")
                : data.fieldNames().stream()
                        .map(key -> JsonObject.of("key", key, "path", key))
                        .toList();
        for (JsonObject item : items) {
            String text = data.getString(item.getString("key"));
            Files.write(
                    directory.resolve(item.getString("path")),
                    secret ? Base64.getDecoder().decode(text) : text.getBytes(StandardCharsets.UTF_8));
        }
    }

    /** Returns a token of the pod's account that is bound to the pod. A null audience is that of the API server. */
    String token(ControlPlane kubernetes, @Nullable String audience) throws Exception {
        JsonObject request = JsonObject.of("audiences", audience == null ? null : JsonArray.of(audience))
                .put(
                        "boundObjectRef",
                        JsonObject.of("kind", "Pod", "apiVersion", "v1", "name", field("metadata.name")));
        String path = namespace() + "/serviceaccounts/" + field("spec.serviceAccountName") + "/token";
        return (String) at(kubernetes.create(path, JsonObject.of("spec", request)), "/status/token");
    }

    private String namespace() {
        return "/api/v1/namespaces/" + field("metadata.namespace");
    }

    String[] command() {
        return line(ENTRY_POINT, arguments());
    }

    /** Returns the line of a container whose command is a shell's script, which finds Rollcall as in the image. */
    String[] script() {
        String program = "'" + String.join("' '", AgentProcess.rollcall()) + "'";
        List<String> words = Stream.concat(spec.getJsonArray("command").stream(), spec.getJsonArray("args").stream())
                .map(word -> expand((String) word).replace(ENTRY_POINT, program))
                .toList();
        return line(words.get(0), words.subList(1, words.size()));
    }

    /** Returns the line that {@code kubectl exec} runs for a command of Rollcall. */
    List<String> exec(String... words) {
        return List.of(line(ENTRY_POINT, List.of(words)));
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
