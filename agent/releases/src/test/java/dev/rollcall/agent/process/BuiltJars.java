package dev.rollcall.agent.process;

import dev.rollcall.common.text.Sha256;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javassist.ClassPool;
import javassist.CtClass;
import javassist.LoaderClassPath;
import javassist.NotFoundException;
import javassist.bytecode.ClassFile;
import javax.xml.parsers.DocumentBuilderFactory;
import javax.xml.xpath.XPath;
import javax.xml.xpath.XPathConstants;
import javax.xml.xpath.XPathFactory;
import org.w3c.dom.Document;
import org.w3c.dom.NodeList;

/** The jars of one build with their libraries: the classes, and the Maven artifacts that bring them. */
final class BuiltJars {
    private static final String DEPENDENCIES = "/project/dependencies/dependency"
            + "[(not(scope) or scope='compile') and not(optional='true')]/artifactId";

    final List<Path> classPath;
    final List<Path> ours;
    final ClassPool pool = new ClassPool(false);

    /** The names of all classes in {@link #ours}. */
    final Set<String> classes = new TreeSet<>();

    final Map<String, Artifact> artifacts = new TreeMap<>();

    private final Map<String, String> fingerprints = new HashMap<>();

    record Artifact(List<String> classes, List<String> dependencies) {}

    BuiltJars(List<Path> classPath) throws Exception {
        this.classPath = classPath;
        ours = classPath.stream().filter(BuiltJars::isOurs).toList();
        for (Path jar : classPath) {
            pool.appendClassPath(jar.toString());
        }
        pool.appendClassPath(new LoaderClassPath(ClassLoader.getPlatformClassLoader()));
        for (Path jar : ours) {
            try (ZipFile zip = new ZipFile(jar.toFile())) {
                read(zip);
            }
        }
    }

    static boolean isOurs(Path jar) {
        return jar.toFile().getName().matches("rollcall.*(?<!-tests|-sources|-javadoc)\\.jar");
    }

    private void read(ZipFile zip) throws Exception {
        List<String> own = zip.stream()
                .map(ZipEntry::getName)
                .filter(name -> name.endsWith(".class") && !name.endsWith("-info.class"))
                .map(name -> name.substring(0, name.lastIndexOf('.')).replace('/', '.'))
                .toList();
        classes.addAll(own);
        ZipEntry entry = zip.stream()
                .filter(each -> each.getName().endsWith("/pom.xml"))
                .findFirst()
                .orElseThrow(() -> new IOException(zip.getName() + " has no pom.xml"));
        Document pom = DocumentBuilderFactory.newInstance().newDocumentBuilder().parse(zip.getInputStream(entry));
        XPath path = XPathFactory.newInstance().newXPath();
        NodeList found = (NodeList) path.evaluate(DEPENDENCIES, pom, XPathConstants.NODESET);
        List<String> dependencies = IntStream.range(0, found.getLength())
                .mapToObj(i -> found.item(i).getTextContent())
                .toList();
        artifacts.put(path.evaluate("/project/artifactId", pom), new Artifact(own, dependencies));
    }

    /** A hash of the files of a class and of all its supertypes; empty if the class is missing. */
    String fingerprint(String name) throws IOException, NotFoundException {
        String known = fingerprints.get(name);
        if (known != null) {
            return known;
        }
        URL url = pool.find(name);
        if (url == null) {
            return "";
        }
        MessageDigest digest = Sha256.create();
        try (InputStream file = url.openStream()) {
            digest.update(file.readAllBytes());
        }
        for (String parent : supertypes(pool.get(name))) {
            digest.update(fingerprint(parent).getBytes(StandardCharsets.UTF_8));
        }
        String hash = HexFormat.of().formatHex(digest.digest());
        fingerprints.put(name, hash);
        return hash;
    }

    static List<String> supertypes(CtClass type) {
        ClassFile file = type.getClassFile2();
        return Stream.concat(Stream.ofNullable(file.getSuperclass()), Stream.of(file.getInterfaces()))
                .toList();
    }

    /** Our classes that a program can compile against if it depends on this artifact alone. */
    Set<String> broughtBy(String artifactId) {
        Set<String> brought = new HashSet<>();
        Set<String> seen = new HashSet<>();
        Deque<String> open = new ArrayDeque<>(List.of(artifactId));
        while (!open.isEmpty()) {
            Artifact artifact = artifacts.get(open.pop());
            if (artifact != null) {
                brought.addAll(artifact.classes());
                artifact.dependencies().stream().filter(seen::add).forEach(open::add);
            }
        }
        return brought;
    }
}
