// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.client.ClientException;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.TopicPartition;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// Gives one [ConsumeStream] access to the cluster, with the permissions of the stream's client.
///
/// Used only on the stream's thread. Methods may block, and throw a [ClientException] if a request
/// fails.
public interface ConsumeBackend extends AutoCloseable {

    /// Looks up offsets at the leaders of partitions.
    interface OffsetReader extends AutoCloseable {

        /// Returns the log start offset.
        long startOffset(TopicPartition partition);

        /// Returns the high watermark.
        long endOffset(TopicPartition partition);

        /// Returns the high watermark of each partition.
        Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions);

        @Override
        void close();
    }

    /// Creates a member of the group, which the caller must close.
    ///
    /// @param listener called inside [ConsumeMember#pollBatch] and [ConsumeMember#close]
    ConsumeMember join(ConsumerConfig config, ConsumerRebalanceListener listener);

    /// Returns the names of the topics that the client may describe.
    List<String> topics();

    /// Returns all partitions of a topic.
    List<TopicPartition> partitions(String topic);

    /// Returns the group's committed offsets, and omits partitions that have none.
    ///
    /// @throws ClientException.Rejected `UNSTABLE_OFFSET_COMMIT` if an open transaction may still
    ///   change one of them
    Map<TopicPartition, Long> committedOffsets(String group, Set<TopicPartition> partitions);

    /// Opens a reader for a series of lookups, which the caller must close.
    OffsetReader openOffsetReader();

    @Override
    void close();
}
