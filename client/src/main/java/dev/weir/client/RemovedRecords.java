// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import io.grpc.Status;

import java.util.HashMap;
import java.util.Optional;

/// Offsets that retention or a deletion removed before a [Consumer] had read them. A poll reports
/// them as a [ClientException.Rejected] with the reason `OFFSET_OUT_OF_RANGE`; see [#of].
/// Immutable.
public final class RemovedRecords {

    private static final String TOPIC = "topic";
    private static final String PARTITION = "partition";
    private static final String OFFSET = "offset";
    private static final String LOG_START = "log_start";

    private final TopicPartition partition;
    private final long firstOffset;
    private final long logStartOffset;

    private RemovedRecords(TopicPartition partition, long firstOffset, long logStartOffset) {
        this.partition = partition;
        this.firstOffset = firstOffset;
        this.logStartOffset = logStartOffset;
    }

    /// Returns the lost range that an error of a poll reports, or empty for any other error.
    public static Optional<RemovedRecords> of(ClientException failure) {
        if (!(failure instanceof ClientException.Rejected rejected)) {
            return Optional.empty();
        }
        var topic = rejected.metadata().get(TOPIC);
        var partition = rejected.metadata().get(PARTITION);
        var offset = rejected.metadata().get(OFFSET);
        if (topic == null || partition == null || offset == null) {
            return Optional.empty();
        }
        return at(
                new TopicPartition(topic, Integer.parseInt(partition)),
                Long.parseLong(offset),
                failure);
    }

    /// Returns the lost range if a read at `offset` has failed because that is below the log start
    /// offset, and otherwise empty.
    public static Optional<RemovedRecords> at(
            TopicPartition partition, long offset, ClientException failure) {
        return failure instanceof ClientException.Rejected rejected
                        && rejected.reason().equals(ErrorReasons.OFFSET_OUT_OF_RANGE)
                ? Optional.ofNullable(rejected.metadata().get(LOG_START))
                        .map(Long::parseLong)
                        .filter(logStart -> offset < logStart)
                        .map(logStart -> new RemovedRecords(partition, offset, logStart))
                : Optional.empty();
    }

    public TopicPartition partition() {
        return partition;
    }

    /// Returns the consumer's position, which is the first offset that is lost.
    public long firstOffset() {
        return firstOffset;
    }

    /// Returns the first offset that still exists, which is greater than [#firstOffset].
    public long logStartOffset() {
        return logStartOffset;
    }

    /// Returns the error that reports this range, and from which [#of] reads it.
    ///
    /// @param cause the node's error, whose metadata is kept
    /// @param remedy how to continue after the range, such as `seek to it`
    public ClientException.Rejected toException(ClientException.Rejected cause, String remedy) {
        var metadata = new HashMap<>(cause.metadata());
        metadata.put(TOPIC, partition.topic());
        metadata.put(PARTITION, String.valueOf(partition.partition()));
        metadata.put(OFFSET, String.valueOf(firstOffset));
        metadata.put(LOG_START, String.valueOf(logStartOffset));
        return new ClientException.Rejected(
                Status.Code.OUT_OF_RANGE,
                ErrorReasons.OFFSET_OUT_OF_RANGE,
                this + "; to continue at offset " + logStartOffset + ", " + remedy,
                metadata,
                Optional.empty());
    }

    /// Returns the options of `weir group reset-offsets` that move a group past this range. They
    /// leave the other partitions of the topic unchanged.
    public String resetOptions() {
        return "--topic=" + partition.topic() + ":" + partition.partition() + " --to-earliest";
    }

    @Override
    public String toString() {
        return partition
                + ": retention or a deletion removed offsets "
                + firstOffset
                + " to "
                + (logStartOffset - 1)
                + " before the group read them";
    }
}
