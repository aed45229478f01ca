// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.node.StartupErrors;

import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Test;

import java.io.File;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;

/// Tests that a node refuses to start if `kafka-clients` precedes Weir's replacements of its
/// collection classes on the class path.
class ClassPathOrderTest {

    @Test
    void refusesToStartIfKafkaClientsComesFirst() throws Exception {
        var urls = new ArrayList<URL>();
        urls.add(Uuid.class.getProtectionDomain().getCodeSource().getLocation());
        for (var entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
            urls.add(Path.of(entry).toUri().toURL());
        }
        var parent = ClassLoader.getPlatformClassLoader();

        StartupErrors.requireKeyedEntries();
        try (var loader = new URLClassLoader(urls.toArray(URL[]::new), parent)) {
            var check =
                    loader.loadClass(StartupErrors.class.getName())
                            .getDeclaredMethod("requireKeyedEntries");
            check.setAccessible(true);
            assertThatThrownBy(() -> check.invoke(null))
                    .cause()
                    .hasMessageContaining("put weir.jar first");
        }
    }
}
