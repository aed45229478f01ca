// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.controller.core.ControllerCommand.ReportFileConfigs;

import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Handles [ReportFileConfigs] by merging the topic defaults from a node's configuration file into
/// the cluster-wide [TopicDefaults]. Only the cluster's founding nodes contribute: a repeated
/// report, or one from a node that joined later, changes nothing.
final class TopicDefaultsReportDecider {

    private static final ConfigScope CLUSTER = new ConfigScope.Cluster();

    private TopicDefaultsReportDecider() {}

    static ControllerDecision decide(ReportFileConfigs report, DecisionContext context) {
        var image = context.image();
        boolean isFirst = TopicDefaults.awaitedNodes(image).isEmpty();
        var awaited = new TreeSet<>(TopicDefaults.awaitedNodes(image).orElse(List.of()));
        var changes = new TreeMap<String, Optional<String>>();
        if (isFirst) {
            awaited.addAll(report.voters());
            awaited.addAll(TopicDefaults.unreportedBrokers(image));
            changes.put(TopicDefaults.METADATA_ID, Optional.of(report.metadataId().toString()));
        } else if (!awaited.contains(report.nodeId())) {
            return ControllerDecision.accept(new CommandResult.Done());
        }
        awaited.remove(report.nodeId());
        changes.put(
                TopicDefaults.AWAITED_NODES,
                Optional.of(
                        awaited.stream().map(String::valueOf).collect(Collectors.joining(","))));
        for (var key : TopicDefaults.keys()) {
            var reported =
                    Optional.ofNullable(report.configs().get(key.name()))
                            .map(value -> clamp(key, value));
            var error = reported.flatMap(value -> ConfigKeys.validate(CLUSTER, key.name(), value));
            if (error.isPresent()) {
                return ControllerDecision.reject(CommandRejection.Code.INVALID_CONFIG, error.get());
            }
            var name = TopicDefaults.storedName(key);
            changes.put(
                    name,
                    isFirst
                            ? reported
                            : merge(key, image.configs().explicitValue(CLUSTER, name), reported));
        }
        return ControllerDecision.accept(
                AlterConfigsDecider.records(CLUSTER, changes, context), new CommandResult.Done());
    }

    /// Returns the value that takes effect, so that values from different files can be compared.
    private static String clamp(ConfigKey key, String value) {
        return ConfigKeys.isClamped(key.name(), value)
                ? Long.toString(ConfigKeys.effectiveValue(key, Long.parseLong(value)))
                : value;
    }

    /// Merges a stored and a reported value. A missing value stands for the built-in default.
    private static Optional<String> merge(
            ConfigKey key, Optional<String> stored, Optional<String> reported) {
        var merged =
                TopicDefaults.safer(
                        key, stored.orElse(key.defaultText()), reported.orElse(key.defaultText()));
        boolean isInBothFiles = stored.isPresent() && reported.isPresent();
        return Optional.of(merged)
                .filter(value -> isInBothFiles || !value.equals(key.defaultText()));
    }
}
