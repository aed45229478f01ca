// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.util.List;

/// Resolves a command's topic and optional `--partition` argument to a list of partitions.
/// Stateless.
public final class PartitionArgumentResolver {

    private PartitionArgumentResolver() {}

    /// Returns the given partition, or all partitions of the topic if `partition` is null.
    public static List<TopicPartition> partitions(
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
