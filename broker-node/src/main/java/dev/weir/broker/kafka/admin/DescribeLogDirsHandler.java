// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService;
import dev.weir.broker.service.catalog.ReplicaDiskUsageService.DirectoryUsage;

import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsPartition;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsResult;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.protocol.Errors;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiPredicate;

/// Handles `DescribeLogDirs`: returns the capacity of this node's data directories and the size of
/// each replica in them, in bytes.
record DescribeLogDirsHandler(ReplicaDiskUsageService usages)
        implements KafkaApiHandler<DescribeLogDirsRequestData> {

    @Override
    public void handle(DescribeLogDirsRequestData request, KafkaCall call) {
        AdminBatch.executeOnCluster(
                call,
                () -> usages.describeNode(call.caller()).thenApply(all -> response(request, all)),
                error -> new DescribeLogDirsResponseData().setErrorCode(error.code()));
    }

    private static DescribeLogDirsResponseData response(
            DescribeLogDirsRequestData request, List<DirectoryUsage> directories) {
        var response = new DescribeLogDirsResponseData();
        var isRequested = selection(request);
        for (var directory : directories) {
            var result = describeDirectory(directory.path());
            if (directory.isFailed()) {
                result.setErrorCode(Errors.KAFKA_STORAGE_ERROR.code());
            }
            for (var replicas : directory.topics().entrySet()) {
                var topic = new DescribeLogDirsTopic().setName(replicas.getKey());
                for (var replica : replicas.getValue()) {
                    if (isRequested.test(topic.name(), replica.partition())) {
                        topic.partitions()
                                .add(
                                        new DescribeLogDirsPartition()
                                                .setPartitionIndex(replica.partition())
                                                .setPartitionSize(replica.usage().sizeBytes()));
                    }
                }
                if (!topic.partitions().isEmpty()) {
                    result.topics().add(topic);
                }
            }
            response.results().add(result);
        }
        return response;
    }

    private static BiPredicate<String, Integer> selection(DescribeLogDirsRequestData request) {
        if (request.topics() == null) {
            return (_, _) -> true;
        }
        var selected = new HashMap<String, Set<Integer>>();
        for (var topic : request.topics()) {
            selected.computeIfAbsent(topic.topic(), _ -> new HashSet<>())
                    .addAll(topic.partitions());
        }
        return (topic, partition) -> selected.getOrDefault(topic, Set.of()).contains(partition);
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
