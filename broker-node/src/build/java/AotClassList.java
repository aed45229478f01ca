// SPDX-License-Identifier: Apache-2.0
import java.io.IOException;
import java.lang.classfile.ClassFile;
import java.lang.classfile.constantpool.ClassEntry;
import java.lang.classfile.constantpool.InvokeDynamicEntry;
import java.lang.classfile.constantpool.MemberRefEntry;
import java.lang.classfile.constantpool.MethodHandleEntry;
import java.lang.classfile.constantpool.PoolEntry;
import java.net.URI;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/// Converts a sorted class list in `src/main/aot` into the form from which the JVM builds an AOT
/// cache. `pack.sh` runs it from source with the arguments `IMAGE SOURCE_DIRECTORY NAME`; it reads
/// `NAME.classes` there and writes `NAME.classlist` into the working directory.
///
/// The JVM needs the classes first and then, for each class, an `@cp` line with the indexes of the
/// constant pool entries to resolve in advance. Recorded indexes differ between training runs and
/// become wrong when a class changes, so they are derived here from the classes being packaged.
final class AotClassList {

    private AotClassList() {}

    public static void main(String[] args) throws IOException {
        var image = Path.of(args[0]);
        // jlink rewrites some classes, so they must come from the packaged runtime.
        var runtimeHome = Map.of("java.home", image.resolve("runtime").toString());
        try (var runtime = FileSystems.newFileSystem(URI.create("jrt:/"), runtimeHome);
                var modules = Files.list(runtime.getPath("/modules"));
                var weir = FileSystems.newFileSystem(image.resolve("lib/weir.jar"));
                var libraries = FileSystems.newFileSystem(image.resolve("lib/libraries.jar"))) {
            var roots = new ArrayList<>(List.of(weir.getPath("/"), libraries.getPath("/")));
            roots.addAll(modules.sorted().toList());
            var lines = Files.readAllLines(Path.of(args[1], args[2] + ".classes"));
            Files.write(Path.of(args[2] + ".classlist"), convert(lines, roots));
        }
    }

    private static List<String> convert(List<String> lines, List<Path> roots) throws IOException {
        var classes = lines.stream().filter(line -> line.matches("[^#@].*")).toList();
        var result = new ArrayList<>(classes);
        var lambdas = new HashSet<String>();
        for (var line : lines) {
            if (line.startsWith("@lambda-")) {
                result.add(line);
            }
            if (line.startsWith("@lambda-proxy ")) {
                // The calling class, then the class, name and type of the implementing method.
                var fields = line.split(" ");
                lambdas.add(String.join(" ", fields[1], fields[6], fields[7], fields[8]));
            }
        }
        for (var name : classes) {
            var file = find(name, roots);
            if (file.isEmpty()) {
                // The class was removed after the last training; the JVM skips it too.
                continue;
            }
            var line = new StringBuilder("@cp ").append(name);
            for (var entry : ClassFile.of().parse(file.get()).constantPool()) {
                if (shouldResolve(name, entry, lambdas)) {
                    line.append(' ').append(entry.index());
                }
            }
            result.add(line.toString());
        }
        return result;
    }

    private static Optional<Path> find(String name, List<Path> roots) {
        return roots.stream()
                .map(root -> root.resolve(name + ".class"))
                .filter(Files::exists)
                .findFirst();
    }

    /// All references to classes and members qualify, because the JVM skips those to classes that
    /// are not listed. A lambda adds a class that every start loads, so it must have been used in
    /// the training.
    private static boolean shouldResolve(String caller, PoolEntry entry, Set<String> lambdas) {
        if (!(entry instanceof InvokeDynamicEntry callSite)) {
            return entry instanceof ClassEntry || entry instanceof MemberRefEntry;
        }
        var bootstrap = callSite.bootstrap();
        return switch (bootstrap.bootstrapMethod().reference().owner().asInternalName()) {
            case "java/lang/invoke/StringConcatFactory" -> true;
            case "java/lang/invoke/LambdaMetafactory" -> {
                var method = ((MethodHandleEntry) bootstrap.arguments().get(1)).reference();
                var owner = method.owner().asInternalName();
                yield lambdas.contains(
                        String.join(" ", caller, owner, method.name(), method.type()));
            }
            default -> false;
        };
    }
}
