// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.GroupDescription;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.io.Flushable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/// A share of a topic, as a member of a consumer group. Commits only what has left this program: a
/// record that was not written is read again.
final class GroupRecordSource implements ConsumeRecordSource {

    private static final long COMMIT_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    private final String group;
    private final List<TopicPartition> partitions;
    private final StartPosition start;
    private final Flushable out;
    private final Admin admin;
    private final Consumer consumer;
    private long commitAtNs = System.nanoTime() + COMMIT_INTERVAL_NS;

    /// Whether the last poll had partitions to read.
    private volatile boolean hasPartitions;

    /// Whether the records of the last poll are not all written yet.
    private boolean isWriting;

    /// @param reader how it reads
    /// @param partitions all that the topic has now
    /// @param start where to begin in those of them in which the group has committed nothing; in
    ///   partitions that the topic gets later nothing is left out
    /// @param out where the records go
    GroupRecordSource(
            WeirClient client,
            ReaderConfig reader,
            String group,
            List<TopicPartition> partitions,
            StartPosition start,
            Flushable out) {
        this.group = group;
        this.partitions = partitions;
        this.start = start;
        this.out = out;
        this.admin = client.admin();
        // Without a start of its own: only where nothing was committed, never instead of what was.
        var config =
                ConsumerConfig.builder(group)
                        .topics(partitions.getFirst().topic())
                        .noAutoOffsetReset()
                        .manualCommit()
                        .clientId("weir consume")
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
                throw e.reason().equals("OFFSET_OUT_OF_RANGE") ? outOfRange(e) : e;
            }
        }
    }

    /// Where a reset would have the group go on. As an offset, so that it is committed even if no
    /// record comes.
    private void seekToStart(Set<TopicPartition> uncommitted, StartPosition position) {
        admin.resetOffsets(group, uncommitted, position, true)
                .forEach(
                        reset ->
                                consumer.seek(
                                        reset.partition(), StartPosition.at(reset.newOffset())));
    }

    /// Not for this program to decide: it would read again, or leave out, what nobody asked it to.
    private CommandFailedException outOfRange(ClientException.Rejected e) {
        return new CommandFailedException(
                "%s: the group got to what is no longer there: 'weir group reset-offsets %s --topic %s"
                                .formatted(e.getMessage(), group, partitions.getFirst().topic())
                        + " --to-earliest' has it go on with the first record there is",
                e);
    }

    private void commit() throws IOException {
        commitAtNs = System.nanoTime() + COMMIT_INTERVAL_NS;
        out.flush();
        // What is not stored now is part of the next commit, whose failure counts.
        var _ = consumer.commitAsync();
    }

    /// What was polled beyond the offset is the next reader's.
    @Override
    public void stop(TopicPartition partition, long offset) {
        consumer.seek(partition, StartPosition.at(offset));
        consumer.pause(Set.of(partition));
    }

    /// Other members read too: of their partitions counts what they have committed.
    @Override
    public void removeCompleted(Map<TopicPartition, Long> endOffsets) {
        var read = new HashMap<TopicPartition, Long>();
        if (!consumer.assignment().containsAll(endOffsets.keySet())) {
            for (var partition : committed()) {
                partition
                        .committedOffset()
                        .ifPresent(offset -> read.put(partition.partition(), offset));
            }
        }
        for (var partition : consumer.assignment()) {
            read.put(partition, consumer.position(partition).orElse(0));
        }
        endOffsets
                .entrySet()
                .removeIf(end -> read.getOrDefault(end.getKey(), 0L) >= end.getValue());
    }

    private List<GroupDescription.Partition> committed() {
        try {
            return admin.describeGroup(group).partitions();
        } catch (ClientException.Rejected e) {
            if (e.reason().equals("UNKNOWN_GROUP")) {
                // Its first member, this one, is still joining.
                return List.of();
            }
            throw e;
        }
    }

    @Override
    public Optional<WaitReporter.Cause> waitingFor() {
        return hasPartitions
                ? Optional.empty()
                : Optional.of(
                        new WaitReporter.Cause(
                                "NO_PARTITIONS",
                                "group %s has no partition for this member yet: 'weir group describe"
                                                .formatted(group)
                                        + " "
                                        + group
                                        + "' shows who reads them"));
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
