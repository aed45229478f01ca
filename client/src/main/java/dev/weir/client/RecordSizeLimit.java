// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.core.ProducerCore;
import dev.weir.record.Compression;

import io.grpc.ManagedChannel;

/// The size limit for a single record that a producer sends to a partition: the lowest of the
/// topic's limit, the leader's limits and the producer's buffer memory.
///
/// It is checked before a large record is accepted. A node closes the whole stream when a message
/// exceeds its limit, and a batch above the stream's credit or the producer's memory would wait
/// until it times out.
///
/// @param bytes the maximum uncompressed size of a batch that contains only the record, inclusive
/// @param remedy how to allow a larger record, for error messages
record RecordSizeLimit(int bytes, String remedy) {

    /// The limit that applies before the cluster has been queried. The topic may still reject a
    /// smaller batch.
    static final RecordSizeLimit INITIAL =
            new RecordSizeLimit(
                    ProducerConfig.MAX_BATCH_BYTES,
                    "send it outside of a callback, where the topic's limit can be looked up");

    private static final String TOPIC_LIMIT = "max.message.bytes";

    /// Compression can enlarge a batch, by less than this fraction.
    private static final int COMPRESSION_MARGIN_DIVISOR = 64;

    /// Fetches the limits of the topic and of the partition's leader, and returns the lowest limit.
    /// Blocks for up to the timeout of `rpc`.
    ///
    /// @throws ClientException if the request to the leader fails
    static RecordSizeLimit fetch(
            RetryingRpcClient rpc, TopicPartition partition, ProducerConfig config) {
        return rpc.queryLeader(
                partition,
                leader ->
                        ofTopic(rpc, leader, partition.topic())
                                .min(ofNode(rpc, leader, config.compression()))
                                .min(
                                        of(
                                                config.bufferMemoryBytes(),
                                                "the producer's bufferMemoryBytes")));
    }

    private static RecordSizeLimit ofTopic(
            RetryingRpcClient rpc, ManagedChannel leader, String topic) {
        long bytes =
                rpc.describeTopic(leader, topic).getTopic().getConfigsList().stream()
                        .filter(entry -> entry.getName().equals(TOPIC_LIMIT))
                        .mapToLong(entry -> Long.parseLong(entry.getValue()))
                        .findFirst()
                        .orElse(ProducerConfig.MAX_BATCH_BYTES);
        return of(bytes, TOPIC_LIMIT + " of topic " + topic);
    }

    private static RecordSizeLimit ofNode(
            RetryingRpcClient rpc, ManagedChannel leader, Compression compression) {
        var limits =
                rpc.withAttemptDeadline(MetadataServiceGrpc.newBlockingStub(leader))
                        .getServerInfo(GetServerInfoRequest.getDefaultInstance())
                        .getLimits();
        long creditBytes = limits.getInitialProduceCreditBytes();
        long requestBytes = Math.min(creditBytes, limits.getMaxMessageBytes());
        long marginBytes =
                ProducerCore.REQUEST_OVERHEAD_BYTES
                        + (compression == Compression.NONE
                                ? 0
                                : requestBytes / COMPRESSION_MARGIN_DIVISOR);
        var key =
                creditBytes < limits.getMaxMessageBytes()
                        ? "produce.credit.bytes"
                        : "grpc.max.message.bytes";
        return of(requestBytes - marginBytes, key + " in the configuration of the nodes");
    }

    private static RecordSizeLimit of(long bytes, String setting) {
        return new RecordSizeLimit(Math.clamp(bytes, 0, Integer.MAX_VALUE), "increase " + setting);
    }

    private RecordSizeLimit min(RecordSizeLimit other) {
        return other.bytes < bytes ? other : this;
    }
}
