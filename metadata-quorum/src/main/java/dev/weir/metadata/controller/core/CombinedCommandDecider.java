// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.ControllerCommand.AlterConfigs;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Handles [ControllerCommand.Combined], which carries several controller commands in one request.
/// It processes the commands in order, and stops at either of two limits:
///
/// - The resulting records fill one metadata batch.
/// - The commands have examined [#MAX_VISITED_PARTITIONS] partitions in total. This bounds the time
///   spent on rejected and validate-only commands, which write no records.
///
/// The sender must submit the remaining commands again, so other users' commands can run in
/// between.
final class CombinedCommandDecider {
    static final int MAX_VISITED_PARTITIONS = 10_000;

    private CombinedCommandDecider() {}

    static ControllerDecision decide(
            List<ControllerCommand> parts,
            Optional<MetadataChangeAuthor> author,
            DecisionContext first) {
        var context = first;
        var records = new ArrayList<MetadataRecord>();
        var results = new ArrayList<CommandResult>();
        long bytes = 0;
        long visited = 0;
        for (var part : parts) {
            visited += Math.max(1, visitedPartitions(part, context.image()));
            if (visited > MAX_VISITED_PARTITIONS && !results.isEmpty()) {
                break;
            }
            switch (CommandDispatcher.decide(part.withAuthor(author), context)) {
                case ControllerDecision.Reject(var rejection) ->
                        results.add(new CommandResult.PartRejected(rejection));
                case ControllerDecision.Accept(var added, var result) -> {
                    for (var record : added) {
                        bytes += MetadataBatchCodec.sizeBytes(record);
                    }
                    if (bytes > MetadataBatch.MAX_RECORDS_BYTES) {
                        // A part that exceeds a batch by itself may still fit when compressed.
                        return results.isEmpty()
                                ? accept(added, List.of(result))
                                : accept(records, results);
                    }
                    records.addAll(added);
                    results.add(result);
                    context = context.with(context.image().with(added));
                }
            }
        }
        return accept(records, results);
    }

    private static ControllerDecision accept(
            List<MetadataRecord> records, List<CommandResult> results) {
        return ControllerDecision.accept(records, new CommandResult.PartResults(results));
    }

    /// Returns the number of partitions that deciding a part may place or examine.
    private static int visitedPartitions(ControllerCommand part, ClusterImage image) {
        var topics = image.topics();
        return switch (part) {
            case ControllerCommand.CreateTopic create ->
                    Math.max(create.partitions().orElse(0), create.replicaAssignment().size());
            case ControllerCommand.AlterTopic alter ->
                    alter.totalPartitions()
                            .orElse(size(TopicRefResolver.find(alter.topic(), image)));
            case AlterConfigs(ConfigTarget.OfTopic(var name), _, _, _) -> size(topics.topic(name));
            case AlterConfigs(ConfigTarget.OfScope(ConfigScope.Topic(var id)), _, _, _) ->
                    size(topics.topic(id));
            case AlterConfigs(ConfigTarget.OfScope(ConfigScope.Cluster _), _, _, _) ->
                    topics.partitionCount();
            default -> 0;
        };
    }

    private static int size(Optional<TopicImage> topic) {
        return topic.map(each -> each.partitions().size()).orElse(0);
    }
}
