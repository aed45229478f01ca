// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.broker.config.HostPort;
import dev.weir.cli.copy.CommittedOffset;
import dev.weir.client.TopicPartition;
import dev.weir.kafka.KafkaApi;

import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.ListGroupsRequestData;
import org.apache.kafka.common.message.ListGroupsResponseData;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchResponseData;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/// Reads the consumer groups of the source Kafka cluster and their committed offsets. Not
/// thread-safe.
final class SourceGroupReader {

    private final SourceClusterClient cluster;

    SourceGroupReader(SourceClusterClient cluster) {
        this.cluster = cluster;
    }

    /// Returns the sorted names of the consumer groups, including groups that only commit offsets.
    List<String> names() {
        return cluster.withRetries(
                () -> {
                    var _ = cluster.refresh();
                    var groups = new TreeSet<String>();
                    for (var broker : cluster.brokers()) {
                        var response =
                                cluster.connectionTo(broker)
                                        .send(
                                                KafkaApi.LIST_GROUPS,
                                                4,
                                                new ListGroupsRequestData(),
                                                new ListGroupsResponseData());
                        SourceClusterClient.checkError(response.errorCode(), "to list groups");
                        response.groups().stream()
                                .filter(
                                        group ->
                                                group.protocolType().isEmpty()
                                                        || group.protocolType().equals("consumer"))
                                .forEach(group -> groups.add(group.groupId()));
                    }
                    return List.copyOf(groups);
                });
    }

    /// Returns a group's committed offsets.
    Map<TopicPartition, CommittedOffset> committed(String group) {
        return cluster.withRetries(
                () -> {
                    var found =
                            cluster.anyConnection()
                                    .send(
                                            KafkaApi.FIND_COORDINATOR,
                                            3,
                                            new FindCoordinatorRequestData().setKey(group),
                                            new FindCoordinatorResponseData());
                    SourceClusterClient.checkError(
                            found.errorCode(), "for the coordinator of " + group);
                    var response =
                            cluster.connectionTo(new HostPort(found.host(), found.port()))
                                    .send(
                                            KafkaApi.OFFSET_FETCH,
                                            7,
                                            new OffsetFetchRequestData()
                                                    .setGroupId(group)
                                                    .setTopics(null),
                                            new OffsetFetchResponseData());
                    SourceClusterClient.checkError(
                            response.errorCode(), "for the offsets of " + group);
                    return offsets(group, response);
                });
    }

    private static Map<TopicPartition, CommittedOffset> offsets(
            String group, OffsetFetchResponseData response) {
        var offsets = new HashMap<TopicPartition, CommittedOffset>();
        for (var topic : response.topics()) {
            for (var each : topic.partitions()) {
                SourceClusterClient.checkError(each.errorCode(), "for the offsets of " + group);
                if (each.committedOffset() >= 0) {
                    var metadata = each.metadata() == null ? "" : each.metadata();
                    offsets.put(
                            new TopicPartition(topic.name(), each.partitionIndex()),
                            new CommittedOffset(each.committedOffset(), metadata));
                }
            }
        }
        return offsets;
    }
}
