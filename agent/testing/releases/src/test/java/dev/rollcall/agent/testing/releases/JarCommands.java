package dev.rollcall.agent.testing.releases;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.ToIntFunction;
import java.util.jar.JarFile;
import java.util.regex.Pattern;

/**
 * Runs command lines of any build in this process, because hundreds of JVMs would take minutes. Where a command line would start
 * an agent, its output is the agent's configuration. The environment applies to agents only: commands need {@code --endpoints}.
 */
final class JarCommands {
    private static final Pattern OPTION =
            Pattern.compile("(?m)(?<=^ {1,8}|^  -\\w, |^ {6}--[a-z-]{1,30}, |\\[)--?[a-z][a-z0-9-]*");
    private static final Pattern COMMAND = Pattern.compile("(?m)(?<=^  )[a-z][a-z-]*(?=( \\S+)?  )");

    private static final Pattern VARIABLE = Pattern.compile("(?<=\\$)(ROLLCALL|ETCDCTL)_[A-Z_]+");

    private final ClassLoader loader;
    private final Class<?> main;

    record Result(int exit, String output) {}

    JarCommands(Path jar) throws IOException, ClassNotFoundException {
        loader = new URLClassLoader(new URL[] {jar.toUri().toURL()}, ClassLoader.getPlatformClassLoader());
        try (JarFile file = new JarFile(jar.toFile())) {
            main = loader.loadClass(file.getManifest().getMainAttributes().getValue("Main-Class"));
        }
    }

    Result run(String line) throws ReflectiveOperationException {
        return run(line, Map.of());
    }

    Result run(String line, Map<String, String> environment) throws ReflectiveOperationException {
        return run(line, environment, true);
    }

    /** Returns the standard output alone. A slow command reports its progress on the other stream. */
    Result standardOutput(String line) throws ReflectiveOperationException {
        return run(line, Map.of(), false);
    }

    private Result run(String line, Map<String, String> environment, boolean withErrors)
            throws ReflectiveOperationException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(bytes, true, UTF_8);
        ToIntFunction<Object> agent = config -> {
            out.print(config);
            return 0;
        };
        Constructor<?> create =
                main.getDeclaredConstructor(Map.class, PrintStream.class, PrintStream.class, ToIntFunction.class);
        Method run = main.getDeclaredMethod("run", List.class);
        create.setAccessible(true);
        run.setAccessible(true);
        ClassLoader before = Thread.currentThread().getContextClassLoader();
        PrintStream systemOut = System.out;
        PrintStream systemErr = System.err;
        Thread.currentThread().setContextClassLoader(loader);
        try {
            Object exit = run.invoke(
                    create.newInstance(environment, out, withErrors ? out : systemErr, agent),
                    List.of(line.strip().split(" +", -1)));
            return new Result((Integer) exit, bytes.toString(UTF_8));
        } finally {
            Thread.currentThread().setContextClassLoader(before);
            System.setOut(systemOut);
            System.setErr(systemErr);
        }
    }

    /** All commands with their options and variables, as far as their help lists them. */
    Set<String> commands() throws ReflectiveOperationException {
        Set<String> found = new TreeSet<>();
        addSubcommands("", run("help").output(), found);
        // The list of the command-line parser has commands that the general help omits.
        addSubcommands("", run("help --all").output(), found);
        return found;
    }

    private void addSubcommands(String parent, String help, Set<String> found) throws ReflectiveOperationException {
        int start = help.indexOf("\nCommands:\n");
        for (String name :
                matches(COMMAND, start < 0 ? "" : help.substring(start).split("\n\n", 2)[0])) {
            String command = parent + " " + name;
            if (found.contains("command" + command)) {
                continue;
            }
            Result own = help(command);
            // The help of the parent is printed for an unknown command.
            if (own.exit() == 0 && own.output().contains("Usage: rollcall" + command)) {
                found.add("command" + command);
                matches(OPTION, own.output()).stream()
                        .filter(option -> !option.equals("-h") && !option.equals("--help"))
                        .forEach(option -> found.add("command" + command + " " + option));
                matches(VARIABLE, own.output()).forEach(variable -> found.add("variable of commands " + variable));
                addSubcommands(command, own.output(), found);
            }
        }
    }

    private Result help(String command) throws ReflectiveOperationException {
        Result brief = run(command + " --help");
        return brief.output().contains("--help-all") ? run(command + " --help-all") : brief;
    }

    /** The flags in the help, and those of etcd that the build recognises. They need not be accepted. */
    Set<String> flagNames() throws ReflectiveOperationException {
        Set<String> names = new TreeSet<>(matches(OPTION, help("agent").output()));
        Class<?> table = loader.loadClass("dev.rollcall.agent.server.config.flags.EtcdFlags");
        for (Field field : table.getDeclaredFields()) {
            field.setAccessible(true);
            if (field.get(null) instanceof Map<?, ?> flags) {
                flags.keySet().forEach(name -> names.add("--" + name));
            }
        }
        return names;
    }

    private static List<String> matches(Pattern pattern, String text) {
        List<String> found = new ArrayList<>();
        pattern.matcher(text).results().forEach(match -> found.add(match.group()));
        return found;
    }
}
