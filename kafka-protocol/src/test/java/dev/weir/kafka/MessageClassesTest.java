// SPDX-License-Identifier: Apache-2.0
package dev.weir.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.junit.jupiter.api.Test;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.concurrent.Callable;

/// Checks that every supported message can be serialized with the small subset of Kafka's classes
/// that this module's jar contains. The check runs in a class loader without `kafka-clients`.
class MessageClassesTest {

    @Test
    void everySupportedMessageRoundTripsWithoutKafkaClientsJar() throws Exception {
        try (var loader =
                new URLClassLoader(
                        classpathWithoutKafkaClients(), ClassLoader.getPlatformClassLoader())) {
            var roundTripConstructor =
                    loader.loadClass(RoundTrip.class.getName()).getDeclaredConstructor();
            roundTripConstructor.setAccessible(true);
            var count = (int) ((Callable<?>) roundTripConstructor.newInstance()).call();

            assertThat(count).isGreaterThan(300);
            assertThat(roundTripConstructor.getDeclaringClass()).isNotEqualTo(RoundTrip.class);
        }
    }

    private static URL[] classpathWithoutKafkaClients() throws MalformedURLException {
        var urls = new ArrayList<URL>();
        for (var entry : System.getProperty("java.class.path").split(File.pathSeparator)) {
            if (!entry.contains("kafka-clients")) {
                urls.add(Path.of(entry).toUri().toURL());
            }
        }
        return urls.toArray(URL[]::new);
    }

    /// Writes and reads back an empty request and response for every supported API and version.
    static final class RoundTrip implements Callable<Integer> {

        private int count;

        @Override
        public Integer call() throws ReflectiveOperationException {
            // Responses use `Errors`, which needs an exception class for each error code.
            for (var error : Errors.values()) {
                count += error.message().length() > 0 ? 1 : 0;
            }
            for (var api : KafkaApi.values()) {
                for (int version = api.minVersion(); version <= api.maxVersion(); version++) {
                    roundTrip(api, "Request", (short) version);
                    roundTrip(api, "Response", (short) version);
                }
            }
            return count;
        }

        private void roundTrip(KafkaApi api, String suffix, short version)
                throws ReflectiveOperationException {
            var type = Class.forName(MessageClassNames.of(api, suffix)).getDeclaredConstructor();
            var written = (Message) type.newInstance();
            var read = (Message) type.newInstance();
            var cache = new ObjectSerializationCache();
            var bytes = ByteBuffer.allocate(written.size(cache, version));
            written.write(new ByteBufferAccessor(bytes), cache, version);
            read.read(new ByteBufferAccessor(bytes.flip()), version);
            if (!written.equals(read)) {
                throw new IllegalStateException(written + " in version " + version + ": " + read);
            }
            count++;
        }
    }
}
