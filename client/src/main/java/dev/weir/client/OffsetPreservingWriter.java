// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.nio.ByteBuffer;

/// Writes record batches copied from another log and preserves their offsets. Used to migrate and
/// restore whole topics. It requires `WRITE` and `ALTER_CONFIGS` on the topic.
///
/// A batch is accepted only if its base offset equals the partition's log end offset, so no batch
/// is written twice. The writer does not retry and is unusable after a failure: look up the
/// partition's end offset and resume from there with a new writer.
///
/// Not thread-safe.
public interface OffsetPreservingWriter extends AutoCloseable {

    /// Sends a batch with `acks=all` without waiting for its acknowledgement. Blocks while the
    /// stream has no flow-control credit.
    ///
    /// @param partition the partition to append to
    /// @param batch one complete v2 record batch, between the buffer's position and limit, without
    ///   a producer ID. It may have offset gaps or no records. It is not copied and must not be
    ///   modified until [#flush] returns.
    /// @throws ClientException if an earlier batch failed, the batch exceeds the node's
    ///   `grpc.max.message.bytes`, or the node is unreachable or acknowledges nothing within the
    ///   request timeout
    void send(TopicPartition partition, ByteBuffer batch);

    /// Blocks until all batches sent so far have been acknowledged by all in-sync replicas.
    ///
    /// @throws ClientException the first failure, or a timeout; later batches may or may not have
    ///   been stored
    void flush();

    /// Cancels the stream without flushing. Unacknowledged batches may or may not have been stored.
    @Override
    void close();
}
