// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import com.google.re2j.Pattern;

import dev.weir.client.ClientException;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ErrorReasons;
import dev.weir.client.FetchedBatch;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.time.Clock;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/// Decides when a `Consume` stream with the `until_end` option is finished. Such a stream reads the
/// existing records as a member of a consumer group, and then ends.
///
/// The stream stays open until the whole group has committed those records, so that it can take
/// over the partitions of a member that fails. At its start, it reads all high watermarks twice:
///
/// - The first pass gives the *targets*. The stream ends when the group has committed them.
/// - The second pass gives the *limits*. The stream does not read beyond them.
///
/// A single pass could deadlock while producers are writing. Members A and B could each see a
/// higher end offset for the other's partition, and wait for a commit that the other never makes.
/// With two passes, suppose that A is the first to have all its targets. Every member reads its
/// limits after that, so no limit is below A's targets. A can therefore finish, and its partitions
/// pass to the remaining members.
///
/// Not thread-safe. Methods that query the cluster block, and throw [ClientException].
final class ConsumeEndOffsets {

    /// The minimum time between two lookups of the committed offsets.
    static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    private final ConsumeBackend backend;
    private final Clock clock;
    private final ConsumerConfig config;

    /// The targets, exclusive, that the group is not yet known to have committed.
    private final Map<TopicPartition, Long> targets;

    private final Map<TopicPartition, Long> limits;
    private long checkAtNs;

    /// Looks up the end offsets of all partitions that `config` subscribes to.
    ConsumeEndOffsets(ConsumeBackend backend, ConsumerConfig config, Clock clock) {
        this.backend = backend;
        this.config = config;
        this.clock = clock;
        checkAtNs = clock.monotonicNs();
        try (var reader = backend.openOffsetReader()) {
            targets = new HashMap<>(reader.endOffsets(partitions(backend, config)));
            limits = reader.endOffsets(partitions(backend, config));
        }
    }

    private static List<TopicPartition> partitions(ConsumeBackend backend, ConsumerConfig config) {
        var topics = new HashSet<>(config.topics());
        if (config.topicPattern() != null) {
            // The size of the pattern was checked when the subscription was parsed.
            var pattern = Pattern.compile(config.topicPattern());
            backend.topics().stream().filter(pattern::matches).forEach(topics::add);
        }
        return topics.stream().flatMap(topic -> backend.partitions(topic).stream()).toList();
    }

    /// Returns the assigned partitions that the member has not read up to their limits.
    List<TopicPartition> readable(ConsumeMember member) {
        return member.assignment().stream()
                .filter(each -> member.position(each).orElse(-1) < limit(each))
                .toList();
    }

    /// Returns whether a polled batch is below its partition's limit, and pauses the partition at
    /// the limit. A high watermark never lies inside a batch.
    boolean admit(ConsumeMember member, FetchedBatch fetched) {
        var partition = fetched.partition();
        long limit = limit(partition);
        boolean isBelowLimit = fetched.batch().baseOffset() < limit;
        if (!isBelowLimit) {
            // The position may be committed, so it must not stay beyond undelivered records.
            member.seek(partition, StartPosition.at(Math.max(limit, fetched.fromOffset())));
        }
        if (fetched.batch().nextOffset() >= limit) {
            member.pause(List.of(partition));
        }
        return isBelowLimit;
    }

    private long limit(TopicPartition partition) {
        return limits.getOrDefault(partition, 0L);
    }

    /// Returns whether [#CHECK_INTERVAL] has passed since the last [#checkReached].
    boolean isCheckDue() {
        return clock.monotonicNs() - checkAtNs >= 0;
    }

    /// Queries the cluster, and returns whether the group has reached all targets.
    boolean checkReached() {
        if (!targets.isEmpty()) {
            committedOffsets().ifPresent(this::dropReachedTargets);
        }
        checkAtNs = clock.monotonicNs() + CHECK_INTERVAL.toNanos();
        return targets.isEmpty();
    }

    /// Returns empty while a transaction may change the offsets.
    private Optional<Map<TopicPartition, Long>> committedOffsets() {
        try {
            return Optional.of(backend.committedOffsets(config.groupId(), targets.keySet()));
        } catch (ClientException.Rejected e) {
            if (e.reason().equals(ErrorReasons.UNSTABLE_OFFSET_COMMIT)) {
                return Optional.empty();
            }
            throw e;
        }
    }

    /// Drops the targets that are committed. Also lowers the target of a log that has become
    /// shorter, and drops that of a log without records below it. Stops at the first target that
    /// remains, so that a check costs few requests.
    private void dropReachedTargets(Map<TopicPartition, Long> committed) {
        targets.entrySet()
                .removeIf(each -> committed.getOrDefault(each.getKey(), -1L) >= each.getValue());
        // With another start position, only a commit keeps the next stream from skipping records.
        boolean startsAtEarliest = StartPosition.EARLIEST.equals(config.startPosition());
        try (var reader = backend.openOffsetReader()) {
            for (var partition : List.copyOf(targets.keySet())) {
                long target = targets.merge(partition, reader.endOffset(partition), Math::min);
                // If records after a commit were removed, the member must report or skip them.
                boolean mayBeEmpty = startsAtEarliest && !committed.containsKey(partition);
                if (!mayBeEmpty || reader.startOffset(partition) < target) {
                    return;
                }
                targets.remove(partition);
            }
        }
    }

    /// Returns the member's positions that have reached a target without being committed, for
    /// example because there was nothing to deliver.
    Map<TopicPartition, Long> uncommittedPositions(ConsumeMember member) {
        var positions = new HashMap<TopicPartition, Long>();
        for (var partition : member.assignment()) {
            long position = member.position(partition).orElse(-1);
            if (position >= targets.getOrDefault(partition, Long.MAX_VALUE)) {
                positions.put(partition, position);
            }
        }
        return positions;
    }
}
