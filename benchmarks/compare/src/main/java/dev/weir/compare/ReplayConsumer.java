// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteBufferDeserializer;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.locks.LockSupport;

/// A Kafka consumer that replays a [TieredTopic] and checks its offsets. Not thread-safe.
final class ReplayConsumer implements AutoCloseable {
    private static final Duration MAX_WAIT = Duration.ofMinutes(1);

    private final KafkaConsumer<ByteBuffer, ByteBuffer> consumer;
    private final long endOffset;
    private long nextOffset;

    /// @param settings the consumer's settings that differ from Kafka's defaults
    ReplayConsumer(TieredTopic topic, Map<String, String> settings) {
        var config = new HashMap<String, Object>(settings);
        config.put("bootstrap.servers", topic.weir().bootstrap());
        config.put("auto.offset.reset", "none");
        consumer =
                new KafkaConsumer<>(
                        config, new ByteBufferDeserializer(), new ByteBufferDeserializer());
        consumer.assign(List.of(TieredTopic.PARTITION));
        endOffset = topic.load().records();
        nextOffset = endOffset;
    }

    /// Reads at least `bytes` of values, and starts again whenever it reaches the partition's end.
    ///
    /// @param maxMegabytesPerSecond the rate limit, which may be infinite
    /// @return the achieved MB/s
    double read(long bytes, double maxMegabytesPerSecond) {
        long startNs = System.nanoTime();
        long readBytes = 0;
        while (readBytes < bytes) {
            if (nextOffset == endOffset) {
                nextOffset = 0;
                consumer.seek(TieredTopic.PARTITION, 0);
            }
            var records = consumer.poll(MAX_WAIT);
            if (records.isEmpty()) {
                throw new ComparisonException("the replay stalled at offset " + nextOffset);
            }
            for (var record : records) {
                if (record.offset() != nextOffset) {
                    throw new ComparisonException(
                            "expected offset " + nextOffset + ", but read " + record.offset());
                }
                nextOffset++;
                readBytes += record.value().remaining();
            }
            LockSupport.parkNanos(
                    startNs + (long) (readBytes * 1e3 / maxMegabytesPerSecond) - System.nanoTime());
        }
        return readBytes * 1e3 / (System.nanoTime() - startNs);
    }

    @Override
    public void close() {
        consumer.close();
    }
}
