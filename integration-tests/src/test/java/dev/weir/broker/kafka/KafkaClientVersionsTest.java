// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.slf4j.Logger;

import java.net.URI;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.function.UnaryOperator;

/// Runs [KafkaSmokeApplication] with old versions of the Kafka Java client, because applications
/// keep their client version for years.
///
/// The build downloads two versions: 2.1.1, the oldest that Kafka 4 supports, and 3.7.2, which
/// fails on responses that both older and newer clients accept.
@Tag("long")
class KafkaClientVersionsTest {

    @SharedCluster private static TestNode node;

    @ParameterizedTest
    @ValueSource(strings = {"2.1.1", "3.7.2"})
    void createsTopicProducesAndConsumesInGroup(String version) throws Exception {
        var client = Path.of("target/kafka-clients", "kafka-clients-" + version + ".jar");
        URL[] classes = {
            client.toUri().toURL(),
            locationOf(KafkaSmokeApplication.class),
            locationOf(Logger.class)
        };

        try (var isolated = new URLClassLoader(classes, ClassLoader.getPlatformClassLoader())) {
            var thread = Thread.currentThread();
            var before = thread.getContextClassLoader();
            thread.setContextClassLoader(isolated);
            try {
                @SuppressWarnings("unchecked")
                var application =
                        (UnaryOperator<String>)
                                isolated.loadClass(KafkaSmokeApplication.class.getName())
                                        .getConstructor()
                                        .newInstance();
                assertThat(application.apply("127.0.0.1:" + node.node().port()))
                        // The last marker may not have been read when the offsets are committed.
                        .matches("205 read, 2(19|20) committed");
            } finally {
                thread.setContextClassLoader(before);
            }
        }
    }

    private static URL locationOf(Class<?> type) throws Exception {
        return URI.create(type.getProtectionDomain().getCodeSource().getLocation().toString())
                .toURL();
    }
}
