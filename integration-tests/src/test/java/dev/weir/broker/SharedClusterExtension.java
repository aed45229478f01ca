// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.platform.commons.support.AnnotationSupport;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;

/// Sets the fields that are annotated with [SharedCluster]. Each cluster starts when the first
/// class needs it, and JUnit closes it after the last test.
final class SharedClusterExtension implements BeforeAllCallback {

    private static final ExtensionContext.Namespace NAMESPACE =
            ExtensionContext.Namespace.create(SharedClusterExtension.class);

    private record Instance(Path directory, TestCluster cluster) implements AutoCloseable {

        static Instance start(int nodeCount) {
            try {
                var directory = Files.createTempDirectory("weir-shared-cluster");
                var cluster = TestCluster.builder(directory).nodes(nodeCount).start();
                cluster.setShared(true);
                return new Instance(directory, cluster);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        @Override
        public void close() throws IOException {
            cluster.setShared(false);
            cluster.close();
            try (var paths = Files.walk(directory)) {
                for (var path : paths.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }

    @Override
    public void beforeAll(ExtensionContext context) throws IllegalAccessException {
        var store = context.getRoot().getStore(NAMESPACE);
        var testClass = context.getRequiredTestClass();
        for (var field : AnnotationSupport.findAnnotatedFields(testClass, SharedCluster.class)) {
            boolean isSingleNode = field.getType() == TestNode.class;
            var cluster =
                    store.computeIfAbsent(isSingleNode ? 1 : 3, Instance::start, Instance.class)
                            .cluster();
            field.setAccessible(true);
            field.set(null, isSingleNode ? cluster.member(1) : cluster);
        }
    }
}
