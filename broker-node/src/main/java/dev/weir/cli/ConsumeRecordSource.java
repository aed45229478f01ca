// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.ConsumerRecord;
import dev.weir.client.TopicPartition;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Where `weir consume` has its records from. One thread at a time, but for [#wakeup].
interface ConsumeRecordSource extends AutoCloseable {

    /// The next records. What earlier polls returned is written to the output by now.
    ///
    /// @return in offset order, one partition; empty if none came in time
    List<ConsumerRecord> poll(Duration timeout) throws IOException;

    /// Nothing of a partition is wanted any more, from this offset on.
    void stop(TopicPartition partition, long offset);

    /// Takes out the partitions of which everything below the given offset has been read.
    void removeCompleted(Map<TopicPartition, Long> endOffsets);

    /// Why there may be no records for long. Any thread.
    default Optional<WaitReporter.Cause> waitingFor() {
        return Optional.empty();
    }

    /// Ends a poll that waits for records, or the next one that would. Any thread.
    void wakeup();

    /// Damaged batches that were left out so far.
    long skippedBatches();

    /// Everything that polls returned, and that was wanted, is written.
    void finish() throws IOException;

    @Override
    void close();
}
