// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.replication.LogTail;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;

/// Corrects a group's committed offsets for log truncation before a consumer resumes from them.
/// This is a server-side version of the check that Kafka's consumer makes (KIP-320).
///
/// An unclean election can lose records, and new records then reuse their offsets. A consumer that
/// had committed past the lost records would skip the new ones. The offset that the consumer
/// receives therefore depends on the leader epoch that was committed with it:
///
/// - If there was an unclean election after that epoch, the offset is capped at the end of the
///   epoch in the leader's log.
/// - If there was none, the offset is returned without its epoch, so that the consumer does not
///   validate it again. Some Kafka clients always commit the same epoch, and validating against
///   that epoch would wrongly rewind the consumer.
/// - If the partition has no leader, or the leader must be asked and does not respond, the offset
///   and epoch are returned unchanged. One partition thus cannot block the whole group, and the
///   consumer can validate the offset later.
/// - An offset that was committed without an epoch is returned unchanged.
///
/// The stored offsets are never modified.
///
/// Thread-safe; never blocks. The returned futures never fail, and are already complete unless a
/// leader must be asked.
public final class CommittedOffsetValidator {
    private static final Logger LOG = LoggerFactory.getLogger(CommittedOffsetValidator.class);

    /// Reads the ends of a node's logs.
    @FunctionalInterface
    public interface LogTails {

        /// @return omits the logs that the node cannot use; fails if it does not respond in time
        CompletableFuture<Map<TopicIdPartition, LogTail>> read(
                int nodeId, List<TopicIdPartition> partitions);
    }

    private final MetadataSource metadata;
    private final LogTails tails;

    CommittedOffsetValidator(MetadataSource metadata, LogTails tails) {
        this.metadata = metadata;
        this.tails = tails;
    }

    /// Returns the offsets at which consumers resume.
    CompletableFuture<SortedMap<TopicIdPartition, CommittedOffset>> validate(
            String group, SortedMap<TopicIdPartition, CommittedOffset> offsets) {
        var epochs = new HashMap<TopicIdPartition, Integer>();
        offsets.forEach(
                (id, offset) -> offset.leaderEpoch().ifPresent(epoch -> epochs.put(id, epoch)));
        var unaffected = unaffected(epochs);
        return epochEnds(group, epochs).thenApply(ends -> limit(offsets, ends, unaffected));
    }

    private static SortedMap<TopicIdPartition, CommittedOffset> limit(
            SortedMap<TopicIdPartition, CommittedOffset> offsets,
            Map<TopicIdPartition, Long> ends,
            Set<TopicIdPartition> unaffected) {
        if (ends.isEmpty() && unaffected.isEmpty()) {
            return offsets;
        }
        var limited = new TreeMap<>(offsets);
        limited.replaceAll(
                (id, offset) ->
                        unaffected.contains(id)
                                ? offset.withoutEpoch()
                                : offset.atMost(ends.getOrDefault(id, Long.MAX_VALUE)));
        return limited;
    }

    /// Returns the partitions that have a leader, and no unclean election after the given epoch.
    private Set<TopicIdPartition> unaffected(Map<TopicIdPartition, Integer> epochs) {
        var topics = metadata.image().topics();
        var unaffected = new HashSet<TopicIdPartition>();
        epochs.forEach(
                (id, epoch) ->
                        topics.partition(id)
                                .filter(state -> state.leader().isPresent())
                                .filter(state -> epoch >= state.uncleanEpoch())
                                .ifPresent(_ -> unaffected.add(id)));
        return unaffected;
    }

    /// Returns the assignment with the offsets at which its member resumes.
    CompletableFuture<GroupEffect.Assigned> validate(String group, GroupEffect.Assigned assigned) {
        var epochs = new HashMap<TopicIdPartition, Integer>();
        for (var each : assigned.partitions()) {
            each.committedEpoch().ifPresent(epoch -> epochs.put(each.partition(), epoch));
        }
        var withoutEpochs = assigned.withoutEpochsOf(unaffected(epochs));
        return epochEnds(group, epochs).thenApply(withoutEpochs::withOffsetsAtMost);
    }

    /// Returns the end offsets of those epochs that an unclean election has followed.
    private CompletableFuture<Map<TopicIdPartition, Long>> epochEnds(
            String group, Map<TopicIdPartition, Integer> epochs) {
        var topics = metadata.image().topics();
        var suspect = new HashMap<TopicIdPartition, Integer>();
        var byLeader = new HashMap<Integer, List<TopicIdPartition>>();
        epochs.forEach(
                (id, epoch) -> {
                    var state = topics.partition(id).orElse(null);
                    if (state != null && epoch < state.uncleanEpoch()) {
                        suspect.put(id, epoch);
                        if (state.leader().isPresent()) {
                            byLeader.computeIfAbsent(
                                            state.leader().getAsInt(), _ -> new ArrayList<>())
                                    .add(id);
                        }
                    }
                });
        var found = new ConcurrentHashMap<TopicIdPartition, LogTail>();
        var lookups = new ArrayList<CompletableFuture<?>>();
        byLeader.forEach(
                (node, ids) -> lookups.add(tails.read(node, ids).thenAccept(found::putAll)));
        return CompletableFuture.allOf(lookups.toArray(CompletableFuture<?>[]::new))
                .handle((_, _) -> endsOf(group, suspect, found));
    }

    private static Map<TopicIdPartition, Long> endsOf(
            String group,
            Map<TopicIdPartition, Integer> epochs,
            Map<TopicIdPartition, LogTail> found) {
        var ends = new HashMap<TopicIdPartition, Long>();
        epochs.forEach(
                (id, epoch) -> {
                    var tail = found.get(id);
                    if (tail != null) {
                        ends.put(id, tail.endOfEpoch(epoch));
                    }
                });
        if (ends.size() < epochs.size()) {
            LOG.warn(
                    "Cannot validate {} offset(s) that group {} committed before an unclean"
                            + " election, because their leaders are unavailable; a consumer that"
                            + " resumes now may skip records unless it validates them itself",
                    epochs.size() - ends.size(),
                    group);
        }
        return ends;
    }
}
