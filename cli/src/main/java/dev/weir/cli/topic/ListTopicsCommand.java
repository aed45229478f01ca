// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.topic;

import static java.util.stream.Collectors.toMap;

import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.TopicImage;
import dev.weir.api.v1.TopicListing;
import dev.weir.cli.command.ClientCommand;
import dev.weir.cli.output.JsonBuilder;
import dev.weir.cli.output.TextTable;
import dev.weir.client.AdminResults;
import dev.weir.client.WeirClient;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Predicate;

/// The `weir topic list` command, which lists all topics, optionally with their partition counts
/// and replication state.
@Command(
        name = "list",
        description = "Shows the names of all topics.",
        footer = {
            "",
            "Examples:",
            "  weir topic list",
            "  weir topic list --long",
            "  weir topic list --output json"
        })
final class ListTopicsCommand extends ClientCommand {

    @Option(
            names = "--long",
            description =
                    "Also show the partition count, the replication factor, the numbers of"
                        + " under-replicated, offline and reassigning partitions, and the topic id,"
                        + " which is the prefix of the topic's directory names.")
    private boolean isLong;

    @Override
    protected void run(WeirClient client) {
        var topics = client.admin().listTopics(false).getTopicsList();
        if (!isLong && !isJsonOutput()) {
            topics.forEach(topic -> out().println(topic.getName()));
            return;
        }
        // A single request, regardless of the number of topics.
        Map<String, TopicImage> images =
                client.admin().metadata(OptionalLong.empty()).getImage().getTopicsList().stream()
                        .collect(toMap(TopicImage::getName, image -> image));
        if (isJsonOutput()) {
            var listed = topics.stream().map(topic -> json(topic, image(images, topic))).toList();
            out().println(JsonBuilder.object().put("topics", listed));
            return;
        }
        var table =
                new TextTable(
                        "TOPIC",
                        "PARTITIONS",
                        "REPLICAS",
                        "UNDER-REPLICATED",
                        "OFFLINE",
                        "REASSIGNING",
                        "ID");
        for (var topic : topics) {
            var image = image(images, topic);
            table.add(
                    topic.getName(),
                    topic.getPartitions(),
                    topic.getReplicationFactor(),
                    count(image, ListTopicsCommand::isUnderReplicated),
                    count(image, partition -> !partition.hasLeader()),
                    count(image, ListTopicsCommand::isReassigning),
                    directoryId(AdminResults.hex(topic.getId())));
        }
        table.print(out());
    }

    /// Returns the topic's image, or an empty one. A topic that was just created or deleted may be
    /// in only one of the two responses.
    private static TopicImage image(Map<String, TopicImage> images, TopicListing topic) {
        return images.getOrDefault(topic.getName(), TopicImage.getDefaultInstance());
    }

    private static JsonBuilder json(TopicListing topic, TopicImage image) {
        return JsonBuilder.object()
                .put("topic", topic.getName())
                .put("topicId", AdminResults.hex(topic.getId()))
                .put("directoryId", directoryId(AdminResults.hex(topic.getId())))
                .put("partitions", topic.getPartitions())
                .put("replicationFactor", topic.getReplicationFactor())
                .put(
                        "underReplicatedPartitions",
                        count(image, ListTopicsCommand::isUnderReplicated))
                .put("offlinePartitions", count(image, partition -> !partition.hasLeader()))
                .put("reassigningPartitions", count(image, ListTopicsCommand::isReassigning));
    }

    private static boolean isUnderReplicated(PartitionDescription partition) {
        return partition.getIsrCount()
                < partition.getReplicasCount() - partition.getAddedReplicasCount();
    }

    private static boolean isReassigning(PartitionDescription partition) {
        return partition.getTargetReplicasCount() > 0;
    }

    private static long count(TopicImage image, Predicate<PartitionDescription> predicate) {
        return image.getPartitionsList().stream().filter(predicate).count();
    }

    /// Formats a topic id as it appears in directory names (8-4-4-4-12 hexadecimal digits).
    static String directoryId(String id) {
        return new UUID(
                        Long.parseUnsignedLong(id.substring(0, 16), 16),
                        Long.parseUnsignedLong(id.substring(16), 16))
                .toString();
    }
}
