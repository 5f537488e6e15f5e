package dev.rollcall.deploy.nativeimage;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.graalvm.nativeimage.hosted.Feature;
import org.graalvm.nativeimage.hosted.RuntimeReflection;
import picocli.CommandLine;

/**
 * Registers what Netty, picocli and Jackson find by reflection, for each class that the builder reaches. So a new handler, command, option
 * or field needs no entry in {@code reachability-metadata.json}.
 */
public final class ReflectionRules implements Feature {
    private final Set<Class<?>> commandParts = ConcurrentHashMap.newKeySet();

    @Override
    public void beforeAnalysis(BeforeAnalysisAccess access) {
        access.registerSubtypeReachabilityHandler(
                (during, type) -> {
                    try {
                        reached(type);
                    } catch (NoClassDefFoundError optionalDependency) {
                        // A JVM cannot use this class either.
                    }
                },
                Object.class);
    }

    private void reached(Class<?> type) {
        String name = type.getName();
        if (type.isHidden()
                || Stream.of("io.netty.", "io.vertx.", "dev.rollcall.").noneMatch(name::startsWith)) {
            return;
        }
        if (!name.startsWith("dev.rollcall.")) {
            Stream.of(type.getDeclaredFields())
                    .filter(ReflectionRules::isAtomic)
                    .forEach(RuntimeReflection::register);
        }
        if (ChannelHandler.class.isAssignableFrom(type)) {
            // A pipeline skips the methods that have an annotation.
            RuntimeReflection.register(type);
            RuntimeReflection.registerAllMethods(type);
        }
        if (Channel.class.isAssignableFrom(type) && !Modifier.isAbstract(type.getModifiers())) {
            Stream.of(type.getConstructors())
                    .filter(constructor -> constructor.getParameterCount() == 0)
                    .forEach(RuntimeReflection::register);
        }
        if (name.startsWith("dev.rollcall.agent.cli.")
                && (isOfPicocli(type) || Stream.of(type.getDeclaredFields()).anyMatch(ReflectionRules::isOfPicocli))) {
            registerCommandPart(type);
        }
        if (type.isRecord() && name.startsWith("dev.rollcall.agent.discovery.definition.") && name.endsWith("Form")) {
            registerForm(type);
        }
    }

    private void registerForm(Class<?> type) {
        RuntimeReflection.register(type);
        RuntimeReflection.registerAllRecordComponents(type);
        RuntimeReflection.registerAllDeclaredConstructors(type);
        RuntimeReflection.register(type.getDeclaredConstructors());
        RuntimeReflection.register(type.getDeclaredMethods());
        RuntimeReflection.register(type.getDeclaredFields());
        Stream.of(type.getDeclaredFields())
                .flatMap(field -> Stream.of(field.getAnnotations()))
                .forEach(this::registerNamedClasses);
    }

    /** Whether a field updater or {@code Unsafe} may look the field up. The bytes of a queue are padding. */
    private static boolean isAtomic(Field field) {
        boolean ofQueue = field.getDeclaringClass().getName().contains(".jctools.") && field.getType() != byte.class;
        return !Modifier.isStatic(field.getModifiers()) && (Modifier.isVolatile(field.getModifiers()) || ofQueue);
    }

    private static boolean isOfPicocli(AnnotatedElement element) {
        return Stream.of(element.getAnnotations())
                .anyMatch(annotation -> annotation.annotationType().getEnclosingClass() == CommandLine.class);
    }

    private void registerCommandPart(Class<?> type) {
        if (!commandParts.add(type)) {
            return;
        }
        RuntimeReflection.register(type);
        RuntimeReflection.register(type.getDeclaredConstructors());
        RuntimeReflection.registerAllDeclaredFields(type);
        RuntimeReflection.registerAllDeclaredMethods(type);
        Stream.of(type.getDeclaredFields()).filter(ReflectionRules::isOfPicocli).forEach(RuntimeReflection::register);
        Stream.of(type.getDeclaredMethods())
                .filter(ReflectionRules::isOfPicocli)
                .forEach(RuntimeReflection::register);
        Stream.of(new AnnotatedElement[] {type}, type.getDeclaredFields(), type.getDeclaredMethods())
                .flatMap(Stream::of)
                .filter(ReflectionRules::isOfPicocli)
                .flatMap(element -> Stream.of(element.getAnnotations()))
                .forEach(this::registerNamedClasses);
    }

    /** Annotations name subcommands, converters, deserializers and the like. */
    private void registerNamedClasses(Annotation annotation) {
        for (Method member : annotation.annotationType().getDeclaredMethods()) {
            try {
                Object value = member.invoke(annotation);
                if (value instanceof Class<?> type) {
                    registerCommandPart(type);
                } else if (value instanceof Class<?>[] types) {
                    Stream.of(types).forEach(this::registerCommandPart);
                }
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("cannot read " + annotation, e);
            }
        }
    }
}
