// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.service.group.core.CommittedOffset;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.LogTail;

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

/// Validates committed offsets against the leader's log before a consumer resumes at them, like a
/// Kafka consumer does (KIP-320).
///
/// After an unclean election, new records take the offsets of the lost ones. An offset whose leader
/// epoch predates the partition's last unclean election is therefore lowered to the end of its
/// epoch in the leader's log. The stored offset does not change. An offset is returned as it is if
/// it has no epoch, or if the leader is unavailable, so that one partition cannot stop a whole
/// group. The consumer also receives the offset's epoch, so that it can ask the leader to validate
/// the offset before it reads.
///
/// If the partition has a leader and has had no unclean election since the offset's epoch, the
/// epoch is not returned. The reason is that some Kafka clients always commit the same epoch. A
/// consumer that took over their group and validated that epoch would rewind to the end of that
/// epoch.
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
