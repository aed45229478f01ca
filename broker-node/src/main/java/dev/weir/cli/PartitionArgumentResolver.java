// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// What several commands are told about a topic's records, as it was typed. Stateless.
final class PartitionArgumentResolver {

    private PartitionArgumentResolver() {}

    /// The partition asked for, or all of them.
    static List<TopicPartition> partitions(
            WeirClient client, String topic, @Nullable Integer partition) {
        var all = client.admin().partitionsFor(topic);
        if (partition == null) {
            return all;
        }
        if (partition < 0 || partition >= all.size()) {
            throw new CommandFailedException(
                    "topic %s has no partition %d: use 0 to %d"
                            .formatted(topic, partition, all.size() - 1));
        }
        return List.of(all.get(partition));
    }
}
