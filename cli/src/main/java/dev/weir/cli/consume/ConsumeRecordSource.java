// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.TopicPartition;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// The source of the records that `weir consume` prints: manually assigned partitions or a consumer
/// group member.
///
/// Not thread-safe, except for [#wakeup] and [#waitingFor].
interface ConsumeRecordSource extends AutoCloseable {

    /// Returns the next records. The caller must have written the records of earlier polls to the
    /// output.
    ///
    /// @return records of one partition in offset order, or an empty list on timeout
    List<ConsumerRecord> poll(Duration timeout) throws IOException;

    /// Returns the offset at which the next poll continues in a partition that the last poll
    /// returned.
    OptionalLong position(TopicPartition partition);

    /// Stops consuming a partition. Records from `offset` on count as not consumed.
    void stop(TopicPartition partition, long offset);

    /// Removes from `endOffsets` the partitions that have been read up to their end offset
    /// (exclusive).
    void removeCompleted(Map<TopicPartition, Long> endOffsets);

    /// Returns the reason why no records may arrive for a long time, if there is one. Thread-safe.
    default Optional<WaitReasonPrinter.Cause> waitingFor() {
        return Optional.empty();
    }

    /// Interrupts the current blocking poll, or the next one. Thread-safe.
    void wakeup();

    /// Returns the number of corrupt batches skipped so far.
    long skippedBatches();

    /// Signals that all polled records, except those excluded by [#stop], have been written.
    void finish() throws IOException;

    @Override
    void close();
}
