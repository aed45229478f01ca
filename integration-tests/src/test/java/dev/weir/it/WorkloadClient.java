// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;

/// The interface through which a [VerifiableWorkload] uses a client library, either Weir's or
/// Kafka's. Thread-safe; each producer or consumer that it opens is used by one thread.
interface WorkloadClient extends AutoCloseable {

    /// How long a poll waits for records.
    Duration POLL_TIMEOUT = Duration.ofMillis(100);

    /// How long a group member waits for a commit, or to leave the group.
    Duration GROUP_TIMEOUT = Duration.ofSeconds(10);

    /// An idempotent producer with `acks=all`.
    interface Writer extends AutoCloseable {

        /// Sends the record asynchronously and reports the outcome to `record`.
        void send(WorkloadRecorder.PendingRecord record);

        /// Waits until every record has an outcome.
        @Override
        void close();
    }

    /// Receives the records of a poll.
    interface RecordSink {
        void accept(int partition, long offset, @Nullable ByteBuffer value);
    }

    /// A consumer of one topic.
    interface Poller extends AutoCloseable {

        void poll(RecordSink sink);

        @Override
        void close();
    }

    /// A group member that commits offsets manually.
    interface Member extends Poller {

        /// Commits the next offsets to read, by partition.
        ///
        /// @return `false` if the commit was rejected or its outcome is unknown
        boolean commit(Map<Integer, Long> offsets);
    }

    /// Receives rebalance callbacks during a member's poll.
    interface AssignmentListener {

        void onAssigned(Collection<Integer> partitions);

        /// Called when partitions are revoked or lost.
        void onRemoved(Collection<Integer> partitions);
    }

    Writer writer(Duration deliveryTimeout);

    /// Opens a consumer without a group that reads all partitions from their start.
    Poller reader(String topic, int partitions);

    Member member(String group, String topic, AssignmentListener listener);

    @Override
    void close();
}
