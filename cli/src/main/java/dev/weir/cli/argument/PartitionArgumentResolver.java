// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import dev.weir.cli.command.CommandFailedException;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;

/// Resolves a command's topic and partition arguments to a list of partitions. Stateless.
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

    /// Returns the partitions that values of the form `TOPIC[:P[,P..]]` select.
    public static List<TopicPartition> partitions(WeirClient client, List<String> topics) {
        var partitions = new ArrayList<TopicPartition>();
        for (var each : topics) {
            var parts = each.split(":", 2);
            partitions.addAll(
                    parts.length == 1
                            ? client.admin().partitionsFor(each)
                            : parse(parts[0], parts[1]));
        }
        return partitions;
    }

    private static List<TopicPartition> parse(String topic, String numbers) {
        try {
            var partitions = new ArrayList<TopicPartition>();
            for (var number : numbers.split(",", -1)) {
                partitions.add(new TopicPartition(topic, Integer.parseInt(number)));
            }
            return partitions;
        } catch (IllegalArgumentException e) {
            throw new CommandFailedException(
                    "--topic %s:%s: use TOPIC, or TOPIC:P[,P..] with partition numbers"
                            .formatted(topic, numbers),
                    e);
        }
    }
}
