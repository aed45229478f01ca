// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.clients.ClientLibrary;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;

/// Loads Weir's Java client from this repository's build in a separate class loader, because the
/// versions of its dependencies conflict with those of Kafka's libraries.
final class WeirClientLoader extends URLClassLoader {
    private static final String LIBRARY_CLASS = "dev.weir.benchmarks.WeirClientLibrary";

    private WeirClientLoader(URL[] urls) {
        super(urls, getPlatformClassLoader());
    }

    /// @throws ComparisonException if the repository has not been built
    static ClientLibrary load() {
        var root = Path.of(System.getProperty("weir.root", "."));
        try (var jars = Files.newDirectoryStream(root.resolve("broker-node/target/lib"))) {
            var urls = new ArrayList<URL>();
            urls.add(root.resolve("benchmarks/target/classes").toUri().toURL());
            urls.add(root.resolve("broker-node/target/weir.jar").toUri().toURL());
            for (var jar : jars) {
                // Without a configuration, Logback would log everything.
                if (!jar.getFileName().toString().contains("logback")) {
                    urls.add(jar.toUri().toURL());
                }
            }
            return new WeirClientLoader(urls.toArray(URL[]::new))
                    .loadClass(LIBRARY_CLASS)
                    .asSubclass(ClientLibrary.class)
                    .getConstructor()
                    .newInstance();
        } catch (IOException | ReflectiveOperationException e) {
            throw new ComparisonException(
                    "cannot load Weir's client (%s): run ./mvnw package -DskipTests".formatted(e),
                    e);
        }
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        return name.startsWith(ClientLibrary.class.getPackageName())
                ? ClientLibrary.class.getClassLoader().loadClass(name)
                : super.loadClass(name, resolve);
    }
}
