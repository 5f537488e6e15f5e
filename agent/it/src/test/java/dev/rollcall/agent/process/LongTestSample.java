package dev.rollcall.agent.process;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.platform.commons.support.ReflectionSupport;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.PostDiscoveryFilter;

/** Selects the {@link LongTest} classes of a build by {@code -Dtest.long}, and prints the selection. */
public final class LongTestSample implements PostDiscoveryFilter {
    /** This many consecutive seeds cover all classes. */
    public static final int GROUPS = 10;

    private static final List<Class<?>> SELECTED = select();

    @Override
    public FilterResult apply(TestDescriptor test) {
        // JUnit removes a class when all its methods are removed.
        Class<?> type = test.getSource()
                .filter(MethodSource.class::isInstance)
                .map(source -> ((MethodSource) source).getJavaClass())
                .orElse(null);
        boolean skipped = type != null && type.isAnnotationPresent(LongTest.class) && !SELECTED.contains(type);
        return FilterResult.includedIf(!skipped);
    }

    /** The long tests of this module. */
    public static List<Class<?>> all() {
        Path classes = Path.of(System.getProperty("basedir", ""), "target", "test-classes")
                .toAbsolutePath();
        return Files.isDirectory(classes)
                ? ReflectionSupport.findAllClassesInClasspathRoot(
                        classes.toUri(), type -> type.isAnnotationPresent(LongTest.class), name -> name.endsWith("IT"))
                : List.of();
    }

    /** The classes that always run, and the one of {@link #GROUPS} groups of similar duration that the seed selects. */
    public static List<Class<?>> rotation(List<Class<?>> all, long seed) {
        List<Class<?>> longestFirst = new ArrayList<>(all);
        longestFirst.removeIf(type -> type.getAnnotation(LongTest.class).benchmark());
        longestFirst.sort(
                Comparator.<Class<?>>comparingInt(type -> -seconds(type)).thenComparing(Class::getName));
        int[] durations = new int[GROUPS];
        List<Class<?>> selected = new ArrayList<>();
        for (Class<?> type : longestFirst) {
            if (type.getAnnotation(LongTest.class).always()) {
                selected.add(type);
                continue;
            }
            int shortest = 0;
            for (int group = 1; group < GROUPS; group++) {
                shortest = durations[group] < durations[shortest] ? group : shortest;
            }
            durations[shortest] += seconds(type);
            if (shortest == Math.floorMod(seed, GROUPS)) {
                selected.add(type);
            }
        }
        return selected;
    }

    private static List<Class<?>> select() {
        List<Class<?>> all = all();
        String which = System.getProperty("test.long"); // only set for integration tests
        if (which == null || TestBuild.SMOKE || System.getProperty("it.test") != null) {
            return all;
        }
        List<Class<?>> selected = switch (which) {
            case "none" -> List.of();
            case "rotation" -> rotation(all, TestBuild.SEED);
            case "all" -> all;
            default -> throw new IllegalArgumentException("-Dtest.long must be none, rotation or all: " + which);
        };
        if (!selected.isEmpty()) {
            System.out.println(selected.size() + " of " + all.size() + " long tests, about "
                    + selected.stream().mapToInt(LongTestSample::seconds).sum() + " s: "
                    + selected.stream().map(Class::getSimpleName).sorted().collect(Collectors.joining(", ")));
        }
        return selected;
    }

    private static int seconds(Class<?> type) {
        return type.getAnnotation(LongTest.class).seconds();
    }
}
