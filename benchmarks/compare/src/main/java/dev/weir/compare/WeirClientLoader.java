// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.clients.ClientLibrary;
import dev.weir.compare.clients.QueueClient;

import org.jspecify.annotations.Nullable;

import java.io.File;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Loads Weir's Java client from this repository's build in a separate class loader, because the
/// versions of its dependencies conflict with those of Kafka's libraries.
final class WeirClientLoader extends URLClassLoader {
    private static final String PACKAGE = "dev.weir.benchmarks.";

    /// Shared by all clients, so that their code is compiled only once.
    private static @Nullable WeirClientLoader instance;

    private WeirClientLoader() throws IOException {
        super(new URL[0], getPlatformClassLoader());
        for (var entry : classPath()) {
            addURL(entry.toUri().toURL());
        }
    }

    /// @throws ComparisonException if the repository has not been built
    static ClientLibrary load() {
        return (ClientLibrary) create("WeirClientLibrary");
    }

    /// @throws ComparisonException if the repository has not been built
    static QueueClient loadQueueClient(String bootstrap, String topic) {
        return (QueueClient) create("WeirQueueClient", bootstrap, topic);
    }

    /// Returns the start of a command line that runs a short-lived class of the benchmarks module.
    static List<String> javaCommand(String simpleName) throws IOException {
        var java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
        var entries = classPath().stream().map(Path::toString).toList();
        return new ArrayList<>(
                List.of(
                        java,
                        "-XX:TieredStopAtLevel=1",
                        "-cp",
                        String.join(File.pathSeparator, entries),
                        PACKAGE + simpleName));
    }

    private static synchronized Object create(String simpleName, Object... arguments) {
        try {
            if (instance == null) {
                instance = new WeirClientLoader();
            }
            var constructor = instance.loadClass(PACKAGE + simpleName).getConstructors()[0];
            return constructor.newInstance(arguments);
        } catch (IOException | ReflectiveOperationException e) {
            throw new ComparisonException(
                    "cannot load Weir's client (%s): run ./mvnw package -DskipTests".formatted(e),
                    e);
        }
    }

    private static List<Path> classPath() throws IOException {
        var root = Path.of(System.getProperty("weir.root", "."));
        var entries = new ArrayList<Path>();
        entries.add(root.resolve("benchmarks/target/classes"));
        entries.add(root.resolve("broker-node/target/weir.jar"));
        try (var jars = Files.list(root.resolve("broker-node/target/lib"))) {
            // Without a configuration, Logback would log everything.
            jars.filter(jar -> !jar.getFileName().toString().contains("logback"))
                    .forEach(entries::add);
        }
        return entries;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        return name.startsWith(ClientLibrary.class.getPackageName())
                ? ClientLibrary.class.getClassLoader().loadClass(name)
                : super.loadClass(name, resolve);
    }
}
