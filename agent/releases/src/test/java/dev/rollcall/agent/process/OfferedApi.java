package dev.rollcall.agent.process;

import dev.rollcall.agent.process.UpgradeTable.Break;
import japicmp.cmp.JApiCmpArchive;
import japicmp.cmp.JarArchiveComparator;
import japicmp.cmp.JarArchiveComparatorOptions;
import japicmp.filter.ClassFilter;
import japicmp.model.AccessModifier;
import japicmp.model.JApiBehavior;
import japicmp.model.JApiClass;
import japicmp.model.JApiCompatibility;
import japicmp.model.JApiCompatibilityChange;
import japicmp.model.JApiHasAccessModifier;
import japicmp.model.JApiParameter;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javassist.CtClass;
import javassist.CtMember;
import javassist.Modifier;
import javassist.NotFoundException;
import javassist.bytecode.AnnotationsAttribute;
import javassist.bytecode.annotation.Annotation;
import javassist.bytecode.annotation.EnumMemberValue;
import org.apiguardian.api.API;

/**
 * The classes that a release has offered to programs. Only the release decides that, so no mark of a later build takes one out of the
 * comparison.
 *
 * <p>A class is offered if a program can reach it, and the release has marked neither it, an enclosing class nor its package as
 * internal. A program reaches public top-level classes, their own and inherited member classes, and the types in their signatures.
 */
final class OfferedApi {
    private static final Pattern TYPE = Pattern.compile("L([\\w/$]+)[;<]");
    private static final String NOT_BROUGHT = ": NOT_BROUGHT_BY ";

    private final BuiltJars release;
    private final Map<String, API.Status> marks;
    private final Map<String, CtClass> offered = new TreeMap<>();

    OfferedApi(BuiltJars release) throws NotFoundException {
        this.release = release;
        marks = PackageMarks.in(release.ours);
        for (String name : release.classes) {
            if (!name.contains("$")) {
                reach(name);
            }
        }
    }

    Set<String> packages() {
        return offered.values().stream().map(CtClass::getPackageName).collect(Collectors.toCollection(TreeSet::new));
    }

    private void reach(String name) throws NotFoundException {
        if (!isHidden(name) || marks.get(packageOf(name)) == API.Status.INTERNAL) {
            return;
        }
        CtClass type = release.pool.get(name);
        if (isVisible(type.getModifiers()) && !isMarkedInternal(type)) {
            offered.put(name, type);
            reachThrough(type);
        }
    }

    private void reachThrough(CtClass type) throws NotFoundException {
        for (CtClass nested : type.getNestedClasses()) {
            reach(nested.getName());
        }
        String signatures = members(type.getDeclaredFields(), type.getDeclaredBehaviors())
                .map(member -> member.getSignature() + member.getGenericSignature())
                .collect(Collectors.joining());
        Matcher used = TYPE.matcher(signatures + type.getGenericSignature());
        while (used.find()) {
            reach(used.group(1).replace('/', '.'));
        }
        for (String parent : BuiltJars.supertypes(type)) {
            if (isHidden(parent)) {
                reachThrough(release.pool.get(parent));
            }
        }
    }

    /** Whether the release has the class, but does not offer it. */
    private boolean isHidden(String name) {
        return release.classes.contains(name) && !offered.containsKey(name);
    }

    private static boolean isMarkedInternal(CtClass type) throws NotFoundException {
        var marks = (AnnotationsAttribute) type.getClassFile2().getAttribute(AnnotationsAttribute.visibleTag);
        Annotation mark = marks == null ? null : marks.getAnnotation(API.class.getName());
        if (mark != null && mark.getMemberValue("status") instanceof EnumMemberValue status) {
            return status.getValue().equals(API.Status.INTERNAL.name());
        }
        return type.getDeclaringClass() != null && isMarkedInternal(type.getDeclaringClass());
    }

    private static boolean isVisible(int modifiers) {
        return Modifier.isPublic(modifiers) || Modifier.isProtected(modifiers);
    }

    private static Stream<CtMember> members(CtMember[] fields, CtMember[] methods) {
        return Stream.concat(Stream.of(fields), Stream.of(methods)).filter(member -> isVisible(member.getModifiers()));
    }

    private static String packageOf(String type) {
        return type.substring(0, type.lastIndexOf('.'));
    }

    /** Each change that breaks sources or binaries. */
    List<Break> breaksIn(BuiltJars later) throws NotFoundException, IOException {
        return changesIn(later).stream()
                .map(change -> new Break(change, spellings(change)))
                .toList();
    }

    /** A row names a member as {@code Class.member}, and a constructor by its class. It can also withdraw a package or an artifact. */
    private static List<List<String>> spellings(String change) {
        String subject = change.split("[ (:]", 2)[0];
        String pack = packageOf(subject);
        String qualified = subject.replaceFirst("#new$", "").replace('$', '.').replace('#', '.');
        List<String> names = new ArrayList<>(List.of(qualified.substring(pack.length() + 1), qualified, pack));
        if (change.contains(NOT_BROUGHT)) {
            names.add(change.substring(change.lastIndexOf(' ') + 1));
        }
        return names.stream().map(List::of).toList();
    }

    /** Describes each breaking change by the member and the kind of change. */
    private Set<String> changesIn(BuiltJars later) throws NotFoundException, IOException {
        // Most classes are generated messages, which rarely change and take long to compare.
        Set<String> changed = new TreeSet<>();
        for (String name : offered.keySet()) {
            if (!release.fingerprint(name).equals(later.fingerprint(name))) {
                changed.add(name);
            }
        }
        var options = new JarArchiveComparatorOptions();
        options.setAccessModifier(AccessModifier.PROTECTED);
        options.setNoAnnotations(true);
        options.setClassPathMode(JarArchiveComparatorOptions.ClassPathMode.TWO_SEPARATE_CLASSPATHS);
        options.setOldClassPath(release.classPath.stream().map(Path::toString).toList());
        options.setNewClassPath(later.classPath.stream().map(Path::toString).toList());
        options.getFilters().getIncludes().add((ClassFilter) type -> changed.contains(type.getName()));

        Set<String> breaks = new TreeSet<>();
        Set<String> left = new TreeSet<>(changed);
        for (JApiClass type : new JarArchiveComparator(options).compare(archives(release), archives(later))) {
            if (left.remove(type.getFullyQualifiedName())) {
                collect(type, breaks);
            }
        }
        left.forEach(name -> breaks.add(name + ": NOT_COMPARED"));
        for (String name : changed) {
            if (later.classes.contains(name)) {
                collectInherited(release.pool.get(name), later.pool.get(name), breaks);
            }
        }
        collectMoved(later, breaks);
        return breaks;
    }

    /** A supertype that is not offered may change, as long as this class keeps the members that it has from there. */
    private void collectInherited(CtClass type, CtClass later, Set<String> breaks) {
        members(type.getFields(), type.getMethods())
                .filter(member -> isHidden(member.getDeclaringClass().getName()))
                .map(OfferedApi::describe)
                .filter(member -> members(later.getFields(), later.getMethods())
                        .map(OfferedApi::describe)
                        .noneMatch(member::equals))
                .forEach(member -> breaks.add(type.getName() + "#" + member + ": INHERITED_MEMBER_REMOVED"));
    }

    private static String describe(CtMember member) {
        return member.getName() + " " + member.getSignature();
    }

    /** A class may move to another artifact only if the dependencies of a program still bring it. */
    private void collectMoved(BuiltJars later, Set<String> breaks) {
        release.artifacts.forEach((id, artifact) -> {
            if (artifact.classes().stream().anyMatch(offered::containsKey)) {
                Set<String> kept = later.broughtBy(id);
                release.broughtBy(id).stream()
                        .filter(name ->
                                offered.containsKey(name) && later.classes.contains(name) && !kept.contains(name))
                        .forEach(name -> breaks.add(name + NOT_BROUGHT + id));
            }
        });
    }

    private void collect(JApiClass type, Set<String> breaks) {
        String name = type.getFullyQualifiedName();
        add(name, type, breaks);
        if (type.getNewClass().isEmpty()) {
            return;
        }
        add(name + " extends", type.getSuperclass(), breaks);
        type.getInterfaces().stream()
                .filter(each -> !isHidden(each.getFullyQualifiedName()))
                .forEach(each -> add(name + " implements " + each.getFullyQualifiedName(), each, breaks));
        visible(type.getFields()).forEach(field -> add(name + "#" + field.getName(), field, breaks));
        visible(type.getConstructors()).forEach(constructor -> addBehavior(name + "#new", constructor, breaks));
        visible(type.getMethods()).forEach(method -> {
            String member = addBehavior(name + "#" + method.getName(), method, breaks);
            add(member, method.getReturnType(), breaks);
        });
    }

    /** Leaves out what the release hides. New members stay: an abstract one breaks implementations. */
    private static <T extends JApiHasAccessModifier> Stream<T> visible(List<T> members) {
        return members.stream()
                .filter(member -> member.getAccessModifier()
                        .getOldModifier()
                        .map(old -> old == AccessModifier.PUBLIC || old == AccessModifier.PROTECTED)
                        .orElse(true));
    }

    private static String addBehavior(String name, JApiBehavior behavior, Set<String> breaks) {
        String member = behavior.getParameters().stream()
                .map(JApiParameter::getType)
                .collect(Collectors.joining(", ", name + "(", ")"));
        add(member, behavior, breaks);
        behavior.getParameters().forEach(parameter -> add(member, parameter, breaks));
        return member;
    }

    private static void add(String member, JApiCompatibility element, Set<String> breaks) {
        for (JApiCompatibilityChange change : element.getCompatibilityChanges()) {
            if (!change.isBinaryCompatible() || !change.isSourceCompatible()) {
                breaks.add(member + ": " + change.getType());
            }
        }
    }

    private static List<JApiCmpArchive> archives(BuiltJars build) {
        return build.ours.stream()
                .map(jar -> new JApiCmpArchive(jar.toFile(), "n.a."))
                .toList();
    }
}
