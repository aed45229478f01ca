// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.TopicDescription;
import dev.weir.cli.config.ConfigValues;
import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.common.config.ConfigUnit;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Compares an existing topic with the options of `weir topic create`. What the options leave open
/// is not compared.
final class TopicDifferences {

    private TopicDifferences() {}

    /// Returns one phrase for each difference, such as "it has 3 partition(s), not 12".
    static List<String> between(NewTopic wanted, TopicDescription found) {
        var differences = new ArrayList<String>();
        if (wanted.numPartitions() > 0 && wanted.numPartitions() != found.getPartitionsCount()) {
            differences.add(
                    "it has %d partition(s), not %d"
                            .formatted(found.getPartitionsCount(), wanted.numPartitions()));
        }
        found.getPartitionsList().stream()
                .map(AdminResults::replicationFactor)
                .filter(
                        factor ->
                                wanted.replicationFactor() > 0
                                        && factor != wanted.replicationFactor())
                .findFirst()
                .ifPresent(
                        factor ->
                                differences.add(
                                        "its replication factor is %d, not %d"
                                                .formatted(factor, wanted.replicationFactor())));
        var replicas =
                found.getPartitionsList().stream()
                        .map(PartitionDescription::getReplicasList)
                        .toList();
        if (!wanted.replicaAssignment().isEmpty() && !wanted.replicaAssignment().equals(replicas)) {
            differences.add("its replicas are not those of --replica-assignment");
        }
        var values =
                found.getConfigsList().stream()
                        .collect(Collectors.toMap(ConfigEntry::getName, ConfigEntry::getValue));
        new TreeMap<>(wanted.configs())
                .forEach(
                        (key, value) -> {
                            var actual = values.get(key);
                            if (actual == null) {
                                differences.add("it has no setting " + key);
                            } else if (!ConfigValues.canonical(key, actual)
                                    .equalsIgnoreCase(ConfigValues.canonical(key, value.strip()))) {
                                differences.add(
                                        "%s is %s, not %s"
                                                .formatted(
                                                        key,
                                                        ConfigUnit.describe(key, actual),
                                                        value));
                            }
                        });
        return differences;
    }
}
