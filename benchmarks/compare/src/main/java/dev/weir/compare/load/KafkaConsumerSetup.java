// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.TopicPartition;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;

/// Configures and positions Kafka consumers for the benchmarks, with or without a consumer group.
/// Stateless.
final class KafkaConsumerSetup {

    private KafkaConsumerSetup() {}

    /// Returns the consumer configuration. With a group, it uses auto-commit and the client's
    /// default group protocol.
    ///
    /// @param group the group id, or empty for none
    static Map<String, Object> config(
            String bootstrap, String group, Map<String, Object> overrides) {
        var config = KafkaClientSecurity.addTo(overrides);
        config.put(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap);
        config.put(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, !group.isEmpty());
        config.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        if (!group.isEmpty()) {
            config.put(ConsumerConfig.GROUP_ID_CONFIG, group);
        }
        return config;
    }

    /// Assigns or subscribes the consumer and waits until it is positioned at the end of every
    /// partition.
    static void startAtEnd(
            KafkaConsumer<?, ?> consumer,
            String topic,
            Collection<TopicPartition> partitions,
            String group) {
        if (group.isEmpty()) {
            consumer.assign(partitions);
        } else {
            consumer.subscribe(List.of(topic));
            while (consumer.assignment().size() < partitions.size()) {
                consumer.poll(Duration.ofMillis(10));
            }
        }
        consumer.seekToEnd(partitions);
        partitions.forEach(consumer::position);
    }
}
