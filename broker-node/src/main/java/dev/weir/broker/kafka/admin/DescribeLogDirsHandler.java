// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.admin.ReplicaDiskUsageService;
import dev.weir.broker.admin.ReplicaDiskUsageService.TopicUsage;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.metadata.image.BrokerState;

import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Handles `DescribeLogDirs`: returns the capacity of this node's data directories and the size of
/// each replica in them, in bytes.
public final class DescribeLogDirsHandler implements KafkaApiHandler<DescribeLogDirsRequestData> {

    private final ReplicaDiskUsageService usages;
    private final List<Path> directories;

    /// Creates the handler.
    ///
    /// @param directories this node's data directories, in the order of its broker registration
    public DescribeLogDirsHandler(ReplicaDiskUsageService usages, List<Path> directories) {
        this.usages = usages;
        this.directories = List.copyOf(directories);
    }

    @Override
    public void handle(DescribeLogDirsRequestData request, KafkaCall call) {
        new AdminBatch<DescribeLogDirsRequestData, DescribeLogDirsResponseData>(
                        all ->
                                usages.describeNode(call.caller())
                                        .thenApply(topicUsages -> response(all, topicUsages)),
                        (_, error) -> new DescribeLogDirsResponseData().setErrorCode(error.code()))
                .executeAndRespond(call, List.of(request), List::getFirst);
    }

    private DescribeLogDirsResponseData response(
            DescribeLogDirsRequestData request, List<TopicUsage> topicUsages) {
        var results = new ArrayList<DescribeLogDirsResult>();
        var broker = usages.metadata().image().brokers().broker(usages.nodeId());
        var ids = broker.map(state -> state.registration().directories()).orElse(List.of());
        for (int i = 0; i < Math.min(ids.size(), directories.size()); i++) {
            var result = describeDirectory(directories.get(i));
            if (broker.map(BrokerState::failedDirectories).orElseThrow().contains(ids.get(i))) {
                result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
            }
            results.add(result.setTopics(topics(request, topicUsages, ids.get(i))));
        }
        return new DescribeLogDirsResponseData().setResults(results);
    }

    private static List<DescribeLogDirsTopic> topics(
            DescribeLogDirsRequestData request, List<TopicUsage> topicUsages, UUID directory) {
        var topics = new ArrayList<DescribeLogDirsTopic>();
        for (var topic : topicUsages) {
            var partitions =
                    topic.replicas().stream()
                            .filter(replica -> isRequested(request, topic, replica.partition()))
                            .filter(
                                    replica ->
                                            topic.topic()
                                                    .partitions()
                                                    .get(replica.partition())
                                                    .directoryOf(replica.nodeId())
                                                    .equals(directory))
                            .map(
                                    replica ->
                                            new DescribeLogDirsPartition()
                                                    .setPartitionIndex(replica.partition())
                                                    .setPartitionSize(replica.usage().sizeBytes()))
                            .toList();
            if (!partitions.isEmpty()) {
                topics.add(
                        new DescribeLogDirsTopic()
                                .setName(topic.topic().name())
                                .setPartitions(partitions));
            }
        }
        return topics;
    }

    private static boolean isRequested(
            DescribeLogDirsRequestData request, TopicUsage topic, int partition) {
        if (request.topics() == null) {
            return true;
        }
        var requested = request.topics().find(topic.topic().name());
        return requested != null && requested.partitions().contains(partition);
    }

    private static DescribeLogDirsResult describeDirectory(Path directory) {
        var result = new DescribeLogDirsResult().setLogDir(directory.toString());
        try {
            var store = Files.getFileStore(directory);
            return result.setTotalBytes(store.getTotalSpace())
                    .setUsableBytes(store.getUsableSpace());
        } catch (IOException e) {
            return result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
        }
    }
}
