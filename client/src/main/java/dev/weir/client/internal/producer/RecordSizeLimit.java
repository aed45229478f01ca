// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.core.ProducerCore;
import dev.weir.client.internal.rpc.RetryingRpcClient;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;

import io.grpc.Channel;

import java.util.Optional;

/// The size limits for a batch that contains a single record.
///
/// They are checked before a large record is accepted. A node closes the whole stream when a
/// message exceeds its limit, and a batch above the stream's credit or the producer's memory would
/// wait until it times out.
///
/// @param uncompressed the lowest of the leader's limits and the producer's buffer memory, which a
///   batch is charged against before it is compressed
/// @param compressed the topic's limit, which applies to the batch as it is sent
record RecordSizeLimit(Bound uncompressed, Bound compressed) {

    /// One limit.
    ///
    /// @param bytes the maximum size of the batch, inclusive
    /// @param remedy how to allow a larger record, for error messages
    record Bound(int bytes, String remedy) {

        private Bound min(Bound other) {
            return other.bytes < bytes ? other : this;
        }

        private Optional<ClientException> check(long batchBytes) {
            return batchBytes > bytes
                    ? Optional.of(new ClientException.RecordTooLarge(batchBytes, bytes, remedy))
                    : Optional.empty();
        }
    }

    private static final Bound UNKNOWN =
            new Bound(
                    ProducerConfig.MAX_BATCH_BYTES,
                    "send it outside of a callback, where the topic's limit can be looked up");

    /// The limits that apply before the cluster has been queried. The topic may still reject a
    /// smaller batch.
    static final RecordSizeLimit INITIAL = new RecordSizeLimit(UNKNOWN, UNKNOWN);

    private static final String TOPIC_LIMIT = "max.message.bytes";

    /// Compression can enlarge a batch, by less than this fraction.
    private static final int COMPRESSION_MARGIN_DIVISOR = 64;

    /// Fetches the limits of the topic and of the partition's leader. Blocks for up to the timeout
    /// of `rpc`.
    ///
    /// @throws ClientException if the request to the leader fails
    static RecordSizeLimit fetch(
            RetryingRpcClient rpc, TopicPartition partition, ProducerConfig config) {
        var memory = of(config.bufferMemoryBytes(), "the producer's bufferMemoryBytes");
        return rpc.queryLeader(
                partition,
                leader ->
                        new RecordSizeLimit(
                                ofNode(leader, config.compression()).min(memory),
                                ofTopic(rpc, leader, partition.topic())));
    }

    /// Returns the error for a record that exceeds a limit, or empty if it can be sent. Compresses
    /// the record only if that decides the result.
    ///
    /// @param batchBytes the uncompressed size of a batch that contains only the record
    Optional<ClientException> check(
            ProducerRecord record, long batchBytes, Compression compression) {
        if (compression == Compression.NONE || batchBytes <= compressed.bytes()) {
            return compressed.min(uncompressed).check(batchBytes);
        }
        return uncompressed
                .check(batchBytes)
                .or(() -> compressed.check(compressedBytes(record, compression)));
    }

    private static int compressedBytes(ProducerRecord record, Compression compression) {
        var builder = new RecordBatchBuilder(compression, Integer.MAX_VALUE);
        builder.tryAppend(0, record.key(), record.value(), record.headers());
        return builder.build().remaining();
    }

    private static Bound ofTopic(RetryingRpcClient rpc, Channel leader, String topic) {
        long bytes =
                rpc.describeTopic(leader, topic).getTopic().getConfigsList().stream()
                        .filter(entry -> entry.getName().equals(TOPIC_LIMIT))
                        .mapToLong(entry -> Long.parseLong(entry.getValue()))
                        .findFirst()
                        .orElse(ProducerConfig.MAX_BATCH_BYTES);
        return of(bytes, TOPIC_LIMIT + " of topic " + topic);
    }

    private static Bound ofNode(Channel leader, Compression compression) {
        var limits =
                MetadataServiceGrpc.newBlockingStub(leader)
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

    private static Bound of(long bytes, String setting) {
        return new Bound(Math.clamp(bytes, 0, Integer.MAX_VALUE), "increase " + setting);
    }
}
