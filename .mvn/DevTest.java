// SPDX-License-Identifier: Apache-2.0
import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.lang.classfile.AccessFlags;
import java.lang.classfile.ClassFile;
import java.lang.classfile.ClassTransform;
import java.lang.classfile.CodeModel;
import java.lang.classfile.FieldModel;
import java.lang.classfile.MethodModel;
import java.lang.classfile.attribute.InnerClassesAttribute;
import java.lang.classfile.attribute.NestMembersAttribute;
import java.lang.reflect.AccessFlag;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.zip.CRC32;

import javax.tools.ToolProvider;

/// Implements `./weir-dev test`: compiles incrementally and runs test classes with JUnit's console
/// launcher.
///
/// Maven (profile `dev-test`) only resolves class paths and generates sources, and runs only after
/// a POM or a `.proto` file has changed. Classes are compiled into `target/dev-test`, so they never
/// mix with those of a Maven build. A file is recompiled when it has changed, or when the API of a
/// class that it uses has changed.
final class DevTest {

    private static final String USAGE =
            """
            Usage: ./weir-dev test [-Dkey=value]... CLASS[#method]...

            Compiles what has changed and runs test classes of one module, whatever their tags.

              CLASS        The simple name of a test class. If several classes have that name, add
                           the end of the package name: replica.ArchitectureTest.
              #method      Runs only this method. '*' matches any characters.
              -Dkey=value  Sets a system property for the test.

            The exit code is JUnit's: 0 if the tests pass, 1 if one fails, 2 if none is found.
            A build error exits with 1 and a usage error with 2.
            Delete target/dev-test to compile everything again.
            """;

    private static final String CLASS_PATH_FILE = "target/dev-test.classpath";
    private static final String GENERATED_SOURCES = "target/generated-sources/protobuf";

    private final Path root;
    private final Path work;
    private final String pom;
    private final List<String> modules;
    private final Map<String, SourceSet> sourceSets = new HashMap<>();

    private DevTest(Path root) throws IOException {
        this.root = root;
        work = root.resolve("target/dev-test");
        pom = Files.readString(root.resolve("pom.xml"));
        modules = pomValues("module");
    }

    /// Takes the root of the repository, followed by the user's arguments.
    public static void main(String[] args) throws IOException, InterruptedException {
        var arguments = List.of(args).subList(1, args.length);
        if (arguments.contains("--help") || arguments.contains("-h")) {
            System.out.print(USAGE);
            return;
        }
        var properties = arguments.stream().filter(each -> each.startsWith("-D")).toList();
        var names = arguments.stream().filter(each -> !each.startsWith("-D")).toList();
        if (names.isEmpty() || names.stream().anyMatch(name -> name.startsWith("-"))) {
            System.err.print(USAGE);
            System.exit(2);
        }
        System.exit(new DevTest(Path.of(args[0]).toRealPath()).test(names, properties));
    }

    /// A test class, and a regular expression for the names of its selected methods.
    private record TestClass(String module, String name, String methods) {}

    private int test(List<String> selectors, List<String> properties)
            throws IOException, InterruptedException {
        var classes = new ArrayList<TestClass>();
        for (var selector : selectors) {
            classes.add(find(selector));
        }
        var module = classes.getFirst().module();
        if (classes.stream().anyMatch(each -> !each.module().equals(module))) {
            exit(2, "the classes are in different modules; run each module's tests separately");
        }
        var tests = sourceSet(module, true);
        Files.createDirectories(work);
        try (var file =
                        FileChannel.open(
                                work.resolve("lock"),
                                StandardOpenOption.CREATE,
                                StandardOpenOption.WRITE);
                var _ = file.lock()) {
            resolve(module);
            tests.update();
        }

        var command = new ArrayList<String>();
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        command.add("-ea");
        command.addAll(List.of(pomValues("weir.jvm").getFirst().split(" ")));
        if (classes.stream().anyMatch(each -> each.name().endsWith("IT"))) {
            warnIfBinaryIsStale();
        }
        if (module.equals("simulator")) {
            // As in that module's POM: the simulator needs the optimizing compiler.
            command.add("-XX:TieredStopAtLevel=4");
        }
        command.addAll(properties);
        command.addAll(List.of("-cp", tests.classPath()));
        command.addAll(List.of("org.junit.platform.console.ConsoleLauncher", "execute"));
        command.addAll(List.of("--disable-banner", "--fail-if-no-tests"));
        for (var each : classes) {
            command.addAll(List.of("--select-class", each.name()));
            // Unlike --select-method, this does not need the types of the method's parameters.
            var methods = Pattern.quote(each.name()) + "(\\$.*)?#" + each.methods();
            command.addAll(List.of("--include-methodname", methods));
        }
        if (System.console() == null) {
            command.add("--disable-ansi-colors");
        }
        return run(command, root.resolve(module));
    }

    private TestClass find(String selector) throws IOException {
        var parts = selector.split("#", 2);
        var name = parts[0];
        var methods = Pattern.quote(parts.length == 2 ? parts[1] : "*").replace("*", "\\E.*\\Q");
        var matches = new ArrayList<TestClass>();
        for (var module : modules) {
            for (var type : sourceSet(module, true).sources().keySet()) {
                var qualified = type.replace('/', '.');
                if (("." + qualified).endsWith("." + name)) {
                    matches.add(new TestClass(module, qualified, methods));
                }
            }
        }
        if (matches.isEmpty()) {
            exit(2, "no test class named '" + name + "' in src/test/java of any module");
        }
        if (matches.size() > 1) {
            var names = matches.stream().map(TestClass::name).collect(Collectors.joining("\n  "));
            exit(2, "several test classes are named '" + name + "'; use one of:\n  " + names);
        }
        return matches.getFirst();
    }

    /// Lets Maven write the class paths of a module and its dependencies, unless they are current.
    private void resolve(String module) throws IOException, InterruptedException {
        var fingerprint = new StringBuilder(stamp(root.resolve("pom.xml")));
        for (var each : modules) {
            fingerprint.append(stamp(root.resolve(each).resolve("pom.xml")));
            fingerprint.append(discardStaleMessages(each));
        }
        var resolved = work.resolve(module).resolve("resolved");
        if (Files.exists(resolved)
                && Files.readString(resolved).contentEquals(fingerprint)
                && hasClassPaths(module)) {
            return;
        }
        System.err.println("resolving the class path of " + module + " with Maven");
        var command = new ArrayList<>(List.of(root.resolve("mvnw").toString(), "-B", "-q"));
        command.addAll(List.of("-Pdev-test", "-pl", module, "-am", "test-compile"));
        if (run(command, root) != 0) {
            exit(1, "Maven could not resolve the class path of " + module);
        }
        sourceSet(module, false).copyGeneratedResources();
        for (var dependency : sourceSet(module, false).dependencies()) {
            dependency.copyGeneratedResources();
        }
        Files.createDirectories(resolved.getParent());
        Files.writeString(resolved, fingerprint);
    }

    /// Deletes a module's generated sources if its `.proto` files have changed, because the
    /// generator leaves the classes of removed messages behind. Returns the files' fingerprint.
    private String discardStaleMessages(String module) throws IOException {
        var base = root.resolve(module);
        var fingerprint = new StringBuilder();
        for (var file : files(base.resolve("src/main/proto"))) {
            fingerprint.append(file).append(' ').append(stamp(file)).append('\n');
        }
        var generated = work.resolve(module).resolve("generated");
        if (!Files.exists(generated) || !Files.readString(generated).contentEquals(fingerprint)) {
            for (var directory : List.of(GENERATED_SOURCES, "target/protobuf-maven-plugin")) {
                for (var file : files(base.resolve(directory))) {
                    Files.delete(file);
                }
            }
            Files.createDirectories(generated.getParent());
            Files.writeString(generated, fingerprint);
        }
        return fingerprint.toString();
    }

    /// Returns false after `mvn clean` has removed the files of the module or of a dependency.
    private boolean hasClassPaths(String module) throws IOException {
        return Files.exists(root.resolve(module).resolve(CLASS_PATH_FILE))
                && sourceSet(module, true).dependencies().stream()
                        .allMatch(each -> Files.exists(each.base.resolve(CLASS_PATH_FILE)));
    }

    /// Integration tests start the packaged binary, which only Maven builds.
    private void warnIfBinaryIsStale() throws IOException {
        var binary = root.resolve("broker-node/target/weir");
        var isStale = !Files.exists(binary);
        for (var module : modules) {
            for (var file : files(root.resolve(module).resolve("src/main"))) {
                isStale |= file.toFile().lastModified() > binary.toFile().lastModified();
            }
        }
        if (isStale) {
            System.err.println(
                    "warning: integration tests start broker-node/target/weir, which is missing or"
                            + " older than the sources; './weir --version' builds it");
        }
    }

    private SourceSet sourceSet(String module, boolean isTest) {
        return sourceSets.computeIfAbsent(module + isTest, _ -> new SourceSet(module, isTest));
    }

    /// The main or the test sources of one module. Types are identified by the internal name of the
    /// top-level class, such as `dev/weir/client/Admin`.
    private final class SourceSet {

        private final String module;
        private final boolean isTest;
        private final Path base;
        private final Path resources;
        private final Path output;

        /// The time and size of each source file when it was last compiled.
        private final Map<String, String> stamps = new TreeMap<>();

        /// The API hash of each type of this source set.
        private final Map<String, String> api = new TreeMap<>();

        /// The API hash of each visible type when this source set was last compiled against it.
        private final Map<String, String> usedApi = new TreeMap<>();

        private final Map<String, Map<String, String>> state =
                Map.of("stamp", stamps, "api", api, "used", usedApi);

        private boolean isUpdated;

        SourceSet(String module, boolean isTest) {
            this.module = module;
            this.isTest = isTest;
            base = root.resolve(module);
            resources = base.resolve(isTest ? "src/test/resources" : "src/main/resources");
            // ArchUnit recognizes test classes by this part of their path.
            output =
                    work.resolve(module).resolve(isTest ? "target/test-classes" : "target/classes");
        }

        Map<String, Path> sources() throws IOException {
            var directories =
                    isTest ? List.of("src/test/java") : List.of("src/main/java", GENERATED_SOURCES);
            var sources = new TreeMap<String, Path>();
            for (var name : directories) {
                var directory = base.resolve(name);
                for (var file : files(directory)) {
                    var path = directory.relativize(file).toString();
                    if (path.endsWith(".java")) {
                        sources.put(path.substring(0, path.length() - ".java".length()), file);
                    }
                }
            }
            return sources;
        }

        private List<String> mavenClassPath() throws IOException {
            var text = Files.readString(base.resolve(CLASS_PATH_FILE)).strip();
            return List.of(text.split(File.pathSeparator));
        }

        /// Returns the other source sets that this one is compiled against.
        List<SourceSet> dependencies() throws IOException {
            var dependencies = new ArrayList<SourceSet>();
            if (isTest) {
                dependencies.add(sourceSet(module, false));
            }
            for (var entry : mavenClassPath()) {
                for (var other : modules) {
                    var isOfTests = entry.endsWith("test-classes") || entry.endsWith("-tests.jar");
                    if (isOutputOf(other, entry) && (isTest || !isOfTests)) {
                        dependencies.add(sourceSet(other, isOfTests));
                    }
                }
            }
            return dependencies;
        }

        String classPath() throws IOException {
            var entries = new ArrayList<String>();
            for (var each : Stream.concat(Stream.of(this), dependencies().stream()).toList()) {
                // Another module's test resources would duplicate logback-test.xml.
                if (each == this || !each.isTest) {
                    entries.add(each.resources.toString());
                }
                entries.add(each.output.toString());
            }
            for (var entry : mavenClassPath()) {
                if (entry.endsWith(".jar")
                        && modules.stream().noneMatch(other -> isOutputOf(other, entry))) {
                    entries.add(entry);
                }
            }
            return String.join(File.pathSeparator, entries);
        }

        /// Copies what Maven's plugins add to the classes: `.proto` files and Kafka's messages.
        void copyGeneratedResources() throws IOException {
            var directory = base.resolve("target/classes");
            for (var file : files(directory)) {
                var path = directory.relativize(file);
                var isCompiled = path.startsWith("dev/weir") && path.toString().endsWith(".class");
                if (!isCompiled && !Files.exists(resources.resolve(path))) {
                    Files.createDirectories(output.resolve(path).getParent());
                    Files.copy(file, output.resolve(path), StandardCopyOption.REPLACE_EXISTING);
                }
            }
        }

        /// Brings the classes of this source set and of its dependencies up to date.
        void update() throws IOException {
            if (isUpdated) {
                return;
            }
            isUpdated = true;
            var importedApi = new HashMap<String, String>();
            for (var dependency : dependencies()) {
                dependency.update();
                importedApi.putAll(dependency.api);
            }
            load();
            var sources = sources();
            for (var type : List.copyOf(api.keySet())) {
                if (!sources.containsKey(type)) {
                    deleteClasses(type);
                    stamps.remove(type);
                    api.remove(type);
                }
            }
            var currentStamps = new HashMap<String, String>();
            for (var source : sources.entrySet()) {
                currentStamps.put(source.getKey(), stamp(source.getValue()));
            }
            Set<String> compiled = Set.of();
            do {
                var visibleApi = new HashMap<>(importedApi);
                visibleApi.putAll(api);
                var stale = differences(stamps, currentStamps);
                var changed = differences(usedApi, visibleApi);
                changed.retainAll(usedApi.keySet());
                for (var type : changed.isEmpty() ? Set.<String>of() : sources.keySet()) {
                    if (!compiled.contains(type) && uses(type, sources.get(type), changed)) {
                        stale.add(type);
                    }
                }
                // Saved first, so that these files stay stale if the compiler fails.
                stamps.keySet().removeAll(stale);
                usedApi.clear();
                usedApi.putAll(visibleApi);
                save();
                compile(stale, sources);
                for (var type : stale) {
                    stamps.put(type, currentStamps.get(type));
                    api.put(type, apiHash(classFiles(type)));
                }
                compiled = stale;
            } while (!compiled.isEmpty());
        }

        /// Searches the source, because constants are inlined, and the classes, because the source
        /// need not name the type of an expression.
        private boolean uses(String type, Path source, Set<String> others) throws IOException {
            var text = Files.readString(source);
            var bytecode = new StringBuilder();
            for (var file : classFiles(type)) {
                bytecode.append(Files.readString(file, ISO_8859_1));
            }
            var classes = bytecode.toString();
            return others.stream()
                    .anyMatch(other -> text.contains(simpleName(other)) || classes.contains(other));
        }

        private void compile(Set<String> types, Map<String, Path> sources) throws IOException {
            if (types.isEmpty()) {
                return;
            }
            System.err.printf(
                    "compiling %d %s file%s of %s%n",
                    types.size(), isTest ? "test" : "main", types.size() == 1 ? "" : "s", module);
            Files.createDirectories(output);
            var arguments = new ArrayList<>(List.of("-proc:none", "-nowarn", "-parameters", "-g"));
            arguments.addAll(List.of("-d", output.toString(), "-cp", classPath()));
            for (var type : types) {
                deleteClasses(type);
                arguments.add(sources.get(type).toString());
            }
            var compiler = ToolProvider.getSystemJavaCompiler();
            if (compiler.run(null, null, null, arguments.toArray(String[]::new)) != 0) {
                exit(1, "compilation of " + module + " failed");
            }
        }

        private List<Path> classFiles(String type) {
            var directory = output.resolve(type).getParent();
            var name = simpleName(type);
            var names = directory.toFile().list();
            return Stream.of(names == null ? new String[0] : names)
                    .filter(each -> each.equals(name + ".class") || each.startsWith(name + "$"))
                    .sorted()
                    .map(directory::resolve)
                    .toList();
        }

        private void deleteClasses(String type) throws IOException {
            for (var file : classFiles(type)) {
                Files.delete(file);
            }
        }

        private Path stateFile() {
            return work.resolve(module).resolve(isTest ? "test.state" : "main.state");
        }

        private void load() throws IOException {
            if (Files.exists(stateFile())) {
                for (var line : Files.readAllLines(stateFile())) {
                    var fields = line.split(" ", 3);
                    state.get(fields[0]).put(fields[1], fields[2]);
                }
            }
        }

        private void save() throws IOException {
            var lines = new ArrayList<String>();
            state.forEach(
                    (table, entries) ->
                            entries.forEach(
                                    (type, value) -> lines.add(table + " " + type + " " + value)));
            Files.createDirectories(stateFile().getParent());
            var temporary = Files.write(stateFile().resolveSibling("state.tmp"), lines);
            Files.move(temporary, stateFile(), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /// Hashes what other classes can depend on: declarations and constants, but no method bodies,
    /// private members, or local and anonymous classes.
    private static String apiHash(Collection<Path> classFiles) throws IOException {
        ClassTransform apiOnly =
                (builder, element) -> {
                    switch (element) {
                        case FieldModel field when isHidden(field.flags()) -> {}
                        case MethodModel method when isHidden(method.flags()) -> {}
                        case MethodModel method ->
                                builder.transformMethod(
                                        method,
                                        (copy, part) -> {
                                            if (!(part instanceof CodeModel)) {
                                                copy.with(part);
                                            }
                                        });
                        case InnerClassesAttribute _, NestMembersAttribute _ -> {}
                        default -> builder.with(element);
                    }
                };
        var format = ClassFile.of(ClassFile.ConstantPoolSharingOption.NEW_POOL);
        var hash = new CRC32();
        for (var file : classFiles) {
            if (!file.getFileName().toString().matches(".*\\$\\d.*")) {
                hash.update(format.transformClass(format.parse(file), apiOnly));
            }
        }
        return Long.toHexString(hash.getValue());
    }

    private static boolean isHidden(AccessFlags flags) {
        return flags.has(AccessFlag.PRIVATE) || flags.has(AccessFlag.SYNTHETIC);
    }

    /// Returns the keys that have different values in the two maps or are in only one of them.
    private static Set<String> differences(Map<String, String> a, Map<String, String> b) {
        var keys = new HashSet<>(a.keySet());
        keys.addAll(b.keySet());
        keys.removeIf(key -> a.containsKey(key) && a.get(key).equals(b.get(key)));
        return new TreeSet<>(keys);
    }

    private boolean isOutputOf(String module, String classPathEntry) {
        return Path.of(classPathEntry).startsWith(root.resolve(module).resolve("target"));
    }

    private List<String> pomValues(String element) {
        var pattern = Pattern.compile("<" + Pattern.quote(element) + ">([^<]*)<");
        return pattern.matcher(pom).results().map(match -> match.group(1)).toList();
    }

    private static String simpleName(String type) {
        return type.substring(type.lastIndexOf('/') + 1);
    }

    private static String stamp(Path file) throws IOException {
        return Files.getLastModifiedTime(file) + "," + Files.size(file);
    }

    private static List<Path> files(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (var files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private static int run(List<String> command, Path directory)
            throws IOException, InterruptedException {
        // Commands that tests run in their JVM would ask for confirmation on a terminal.
        var process =
                new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .inheritIO()
                        .redirectInput(Path.of("/dev/null").toFile())
                        .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroy));
        return process.waitFor();
    }

    private static void exit(int code, String message) {
        System.err.println("error: " + message);
        System.exit(code);
    }
}
