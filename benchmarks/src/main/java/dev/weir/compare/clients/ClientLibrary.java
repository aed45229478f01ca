// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.clients;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.function.Consumer;

/// A common interface to the client libraries that the benchmarks compare. It creates producers and
/// consumers that have default settings and share no connections. Thread-safe, but the producers
/// and consumers are not.
public interface ClientLibrary {
    /// A producer for one topic. Sending is asynchronous, and a failed record is dropped.
    interface TopicProducer {
        void send(byte[] key, byte[] value);

        void sendToPartition(int partition, byte[] value);

        void close();
    }

    /// The only member of a group, which reads one topic from its beginning.
    interface GroupConsumer {
        /// Passes on the value of each record that one poll returns, and returns their number.
        int poll(Duration timeout, Consumer<ByteBuffer> onValue);

        /// Commits the offsets of the polled records, and waits for the response.
        void commit();

        void close();
    }

    /// @param compression the name of a codec in lower case, or `none`
    TopicProducer producer(String bootstrap, String topic, String compression);

    GroupConsumer consumer(String bootstrap, String topic, String group, boolean autoCommits);
}
