// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.consume;

import dev.weir.api.v1.GroupPartition;
import dev.weir.cli.command.CommandFailedException;
import dev.weir.cli.output.WaitReasonPrinter;
import dev.weir.client.Admin;
import dev.weir.client.AdminResults;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ErrorReasons;
import dev.weir.client.ReaderConfig;
import dev.weir.client.RemovedRecords;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.common.text.DisplayText;

import java.io.Flushable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// The record source of `weir consume --group`, which consumes as a member of a consumer group. It
/// commits only records that have been flushed to the output, so a record that was not written is
/// consumed again.
final class GroupRecordSource implements ConsumeRecordSource {

    private static final long COMMIT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final String group;
    private final List<TopicPartition> partitions;
    private final StartPosition start;
    private final Flushable out;
    private final Admin admin;
    private final Consumer consumer;
    private long commitAtNs = System.nanoTime() + COMMIT_INTERVAL_NS;

    /// Whether the member had any partitions assigned at the last poll.
    private volatile boolean hasPartitions;

    /// Whether records from the last poll may not have been written yet.
    private boolean isWriting;

    /// Joins the group.
    ///
    /// @param appliedFilter the expression with which the caller filters the records; empty for
    ///   none
    /// @param partitions all current partitions of the topic
    /// @param start the position for those of `partitions` that have no committed offset;
    ///   partitions added later start at the earliest offset
    /// @param out the output, which is flushed before each commit
    GroupRecordSource(
            WeirClient client,
            ReaderConfig reader,
            String group,
            String appliedFilter,
            List<TopicPartition> partitions,
            StartPosition start,
            Flushable out) {
        this.group = group;
        this.partitions = partitions;
        this.start = start;
        this.out = out;
        this.admin = client.admin();
        // Disable auto reset: `start` applies only without a committed offset, and never replaces
        // one that is out of range.
        var config =
                ConsumerConfig.builder(group)
                        .topics(partitions.getFirst().topic())
                        .noAutoOffsetReset()
                        .manualCommit()
                        .clientId("weir consume")
                        .appliedFilter(appliedFilter)
                        .reader(reader)
                        .build();
        this.consumer = client.consumer(config, new CommitOnRevoke());
    }

    private final class CommitOnRevoke implements ConsumerRebalanceListener {
        @Override
        public void onPartitionsRevoked(Set<TopicPartition> partitions) {
            try {
                if (!isWriting) {
                    commit();
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) throws IOException {
        isWriting = false;
        if (System.nanoTime() - commitAtNs >= 0) {
            commit();
        }
        while (true) {
            try {
                var records = consumer.poll(timeout);
                isWriting = !records.isEmpty();
                hasPartitions = !consumer.assignment().isEmpty();
                return records;
            } catch (ClientException.NoOffsetForPartition e) {
                var addedPartitions = new HashSet<>(e.partitions());
                partitions.forEach(addedPartitions::remove);
                var uncommitted = new HashSet<>(e.partitions());
                uncommitted.removeAll(addedPartitions);
                seekToStart(uncommitted, start);
                seekToStart(addedPartitions, StartPosition.EARLIEST);
            } catch (ClientException.Rejected e) {
                throw e.reason().equals(ErrorReasons.OFFSET_OUT_OF_RANGE) ? outOfRange(e) : e;
            }
        }
    }

    /// Seeks to the offsets that a reset to `position` would choose. Using explicit offsets gets
    /// them committed even if no record arrives.
    private void seekToStart(Set<TopicPartition> uncommitted, StartPosition position) {
        admin.resetOffsets(group, uncommitted, position, true)
                .forEach(
                        reset ->
                                consumer.seek(
                                        reset.partition(), StartPosition.at(reset.newOffset())));
    }

    /// Builds the error for an out-of-range offset. The user must decide how to continue, because
    /// an automatic reset would repeat or skip records.
    private CommandFailedException outOfRange(ClientException.Rejected e) {
        var removed = RemovedRecords.of(e);
        if (removed.isPresent()) {
            var command =
                    DisplayText.command(
                            "weir group reset-offsets", group, removed.get().resetOptions());
            return new CommandFailedException(
                    String.valueOf(removed.get().toException(e, "run: " + command).getMessage()),
                    e);
        }
        var options = "--topic=" + partitions.getFirst().topic() + ":PARTITION --to-earliest";
        return new CommandFailedException(
                "%s: the group's offset is beyond the end of the partition; to read that partition again, run: %s"
                        .formatted(
                                e.getMessage(),
                                DisplayText.command("weir group reset-offsets", group, options)),
                e);
    }

    private void commit() throws IOException {
        commitAtNs = System.nanoTime() + COMMIT_INTERVAL_NS;
        out.flush();
        // If this commit fails, the next one includes its offsets. Only a failure of the final
        // commit is reported.
        var _ = consumer.commitAsync();
    }

    @Override
    public OptionalLong position(TopicPartition partition) {
        return consumer.position(partition);
    }

    /// Seeks back to `offset`, so that records polled beyond it are left for the next consumer.
    @Override
    public void stop(TopicPartition partition, long offset) {
        consumer.seek(partition, StartPosition.at(offset));
        consumer.pause(Set.of(partition));
    }

    /// Uses the committed offsets for partitions that other members own.
    @Override
    public void removeCompleted(Map<TopicPartition, Long> endOffsets) {
        var read = new HashMap<TopicPartition, Long>();
        if (!consumer.assignment().containsAll(endOffsets.keySet())) {
            for (var partition : committed()) {
                AdminResults.committedOffset(partition)
                        .ifPresent(
                                offset -> read.put(AdminResults.topicPartition(partition), offset));
            }
        }
        for (var partition : consumer.assignment()) {
            read.put(partition, consumer.position(partition).orElse(0));
        }
        endOffsets
                .entrySet()
                .removeIf(end -> read.getOrDefault(end.getKey(), 0L) >= end.getValue());
    }

    private List<GroupPartition> committed() {
        try {
            return admin.describeGroup(group).getPartitionsList();
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.UNKNOWN_GROUP)) {
                // The group does not exist yet because this member, its first, is still joining.
                return List.of();
            }
            throw e;
        }
    }

    @Override
    public Optional<WaitReasonPrinter.Cause> waitingFor() {
        return hasPartitions
                ? Optional.empty()
                : Optional.of(
                        new WaitReasonPrinter.Cause(
                                "NO_PARTITIONS",
                                "group %s has not assigned a partition to this member yet; to see the assignments, run: %s"
                                        .formatted(
                                                group,
                                                DisplayText.command(
                                                        "weir group describe", group))));
    }

    @Override
    public void wakeup() {
        consumer.wakeup();
    }

    @Override
    public long skippedBatches() {
        return consumer.skippedBatches();
    }

    @Override
    public void finish() throws IOException {
        isWriting = false;
        out.flush();
        consumer.commitSync();
    }

    @Override
    public void close() {
        consumer.close();
    }
}
