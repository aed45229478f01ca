// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import javax.tools.DiagnosticCollector;
import javax.tools.FileObject;
import javax.tools.ForwardingJavaFileManager;
import javax.tools.JavaFileManager;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import javax.tools.ToolProvider;

/// Loads a separate copy of the simulator with one [Mutation] applied. The mutated source file is
/// compiled in memory.
///
/// Only the packages that depend on the mutated one are loaded again. All mutations share the
/// others, because a search is short and would spend most of its time warming up the JIT compiler.
final class MutatedClassLoader extends ClassLoader {

    private static final Pattern TOKEN = Pattern.compile("\\w+|\\S");
    private static final Map<String, byte[]> ORIGINAL_CLASSES = new ConcurrentHashMap<>();
    private static final PackageDependencyGraph PACKAGES =
            new PackageDependencyGraph(SeedRunner.class.getName(), MutatedClassLoader::original);

    /// A version of `ReplicaInvariants` that reports nothing. The real one would stop a mutated
    /// replica before the simulator's own checks, which are under test, can detect the bug.
    private static final Map<String, byte[]> WITHOUT_REPLICA_INVARIANTS =
            compile(
                    Mutation.inReplica(
                            "a replica does not check its invariants",
                            "",
                            "ReplicaInvariants",
                            "throw new IllegalStateException(message);",
                            ""));

    private static final Map<String, byte[]> WITHOUT_PARTICIPANT_INVARIANTS =
            compile(
                    Mutation.inReplica(
                            "a participant does not check its invariants",
                            "",
                            "transaction/ParticipantInvariants",
                            "throw new IllegalStateException(message);",
                            ""));

    private final Mutation mutation;
    private final Map<String, byte[]> mutatedClasses;
    private final Set<String> reloadedPackages;

    private MutatedClassLoader(Mutation mutation, Map<String, byte[]> mutatedClasses) {
        super(MutatedClassLoader.class.getClassLoader());
        this.mutation = mutation;
        this.mutatedClasses = mutatedClasses;
        this.reloadedPackages =
                PACKAGES.withDependents(PackageDependencyGraph.packageOf(mutation.className()));
    }

    /// Applies the mutation and compiles the result.
    ///
    /// @throws IllegalStateException if the original snippet does not occur exactly once in the
    ///   source, or the mutated source does not compile
    static MutatedClassLoader of(Mutation mutation) {
        return new MutatedClassLoader(mutation, compile(mutation));
    }

    private static Map<String, byte[]> compile(Mutation mutation) {
        var source = root().resolve(mutation.file());
        try {
            var text = Files.readString(source);
            var matches = ignoringWhitespace(mutation.original()).matcher(text).results().toList();
            if (matches.size() != 1) {
                throw new IllegalStateException(
                        "Mutation '%s' matches %d places in %s, expected 1"
                                .formatted(mutation.name(), matches.size(), mutation.file()));
            }
            var match = matches.getFirst();
            var patched =
                    text.substring(0, match.start())
                            + mutation.replacement()
                            + text.substring(match.end());
            return compile(mutation, patched);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Returns a pattern that matches the code however the formatter has wrapped it.
    private static Pattern ignoringWhitespace(String code) {
        return Pattern.compile(
                TOKEN.matcher(code)
                        .results()
                        .map(token -> Pattern.quote(token.group()))
                        .collect(Collectors.joining("\\s*")));
    }

    private static Path root() {
        var configured = System.getProperty("sim.root");
        var directory = Path.of(configured == null ? "" : configured).toAbsolutePath();
        while (!Files.isDirectory(directory.resolve("broker-node"))) {
            directory = directory.getParent();
            if (directory == null) {
                throw new IllegalStateException(
                        "the working directory (or sim.root) is not inside the repository");
            }
        }
        return directory;
    }

    private static Map<String, byte[]> compile(Mutation mutation, String text) {
        var compiler = ToolProvider.getSystemJavaCompiler();
        var problems = new DiagnosticCollector<JavaFileObject>();
        var classes = new HashMap<String, byte[]>();
        var source =
                new SimpleJavaFileObject(
                        URI.create("mem:///" + mutation.className().replace('.', '/') + ".java"),
                        JavaFileObject.Kind.SOURCE) {
                    @Override
                    public CharSequence getCharContent(boolean ignoreEncodingErrors) {
                        return text;
                    }
                };
        try (var files =
                new ForwardingJavaFileManager<JavaFileManager>(
                        compiler.getStandardFileManager(problems, null, null)) {
                    @Override
                    public JavaFileObject getJavaFileForOutput(
                            Location location,
                            String className,
                            JavaFileObject.Kind kind,
                            FileObject sibling) {
                        return new InMemoryClassFile(className, classes);
                    }
                }) {
            var options =
                    List.of("-proc:none", "-nowarn", "-cp", System.getProperty("java.class.path"));
            if (!compiler.getTask(null, files, problems, options, null, List.of(source)).call()) {
                throw new IllegalStateException(mutation.name() + ": " + problems.getDiagnostics());
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return classes;
    }

    private static final class InMemoryClassFile extends SimpleJavaFileObject {
        private final String className;
        private final Map<String, byte[]> classes;

        InMemoryClassFile(String className, Map<String, byte[]> classes) {
            super(URI.create("mem:///" + className + ".class"), JavaFileObject.Kind.CLASS);
            this.className = className;
            this.classes = classes;
        }

        @Override
        public OutputStream openOutputStream() {
            return new ByteArrayOutputStream() {
                @Override
                public void close() {
                    classes.put(className, toByteArray());
                }
            };
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (!reloadedPackages.contains(PackageDependencyGraph.packageOf(name))) {
            return super.loadClass(name, resolve);
        }
        synchronized (getClassLoadingLock(name)) {
            var loaded = findLoadedClass(name);
            if (loaded != null) {
                return loaded;
            }
            var bytes = mutatedClasses.getOrDefault(name, WITHOUT_REPLICA_INVARIANTS.get(name));
            if (bytes == null) {
                bytes = WITHOUT_PARTICIPANT_INVARIANTS.get(name);
            }
            if (bytes == null) {
                bytes = original(name);
            }
            return defineClass(name, bytes, 0, bytes.length);
        }
    }

    private static byte[] original(String name) {
        return ORIGINAL_CLASSES.computeIfAbsent(name, MutatedClassLoader::read);
    }

    private static byte[] read(String name) {
        var parent = MutatedClassLoader.class.getClassLoader();
        try (var in = parent.getResourceAsStream(name.replace('.', '/') + ".class")) {
            if (in == null) {
                throw new IllegalStateException("class not found: " + name);
            }
            return in.readAllBytes();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /// Runs seeds on the mutated code until one violates an invariant, starting with the mutation's
    /// likely seed.
    ///
    /// @return the seed and the violation's message, or `0` if no seed fails
    String firstViolation(SimulationScenario scenario, long maxSeeds) {
        if (mutation.likelySeed().isPresent()) {
            long seed = mutation.likelySeed().getAsLong();
            var result = firstViolation(scenario, seed, seed);
            if (mutation.isDetectedBy(result)) {
                return result;
            }
        }
        return firstViolation(scenario, 1, maxSeeds);
    }

    private String firstViolation(SimulationScenario scenario, long from, long to) {
        try {
            return (String)
                    loadClass(SeedRunner.class.getName())
                            .getMethod(
                                    "firstViolation",
                                    String.class,
                                    long.class,
                                    long.class,
                                    boolean.class)
                            .invoke(null, scenario.name(), from, to, mutation.needsJournal());
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }
}
