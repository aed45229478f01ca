// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.cli.copy.CommittedOffset;
import dev.weir.cli.copy.GroupOffsets;
import dev.weir.cli.copy.MissingGroups;
import dev.weir.client.ClientException;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.common.GroupState;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;

/// Copies the offsets of consumer groups and share groups from the source Kafka cluster to Weir. An
/// instance is used for one run. Not thread-safe.
public final class GroupOffsetCopier {

    /// How long a run waits for the transactions that hold offsets of the groups.
    private static final long PENDING_OFFSETS_WAIT_NS = 10_000_000_000L;

    private static final long POLL_NS = 100_000_000;

    private final WeirClient weir;
    private final SourceClusterClient source;
    private final List<String> warnings = new ArrayList<>();
    private final List<String> missing = new ArrayList<>();

    /// The result of copying the offsets.
    ///
    /// @param groups the number of groups with offsets in the migrated topics that were copied
    /// @param warnings one line for each difference from the source that loses nothing
    /// @param missing one line for each group that was not copied, or only in part, with the reason
    /// @param error present if the target had no memory for some groups
    public record Result(
            int groups, List<String> warnings, List<String> missing, Optional<String> error) {}

    GroupOffsetCopier(WeirClient weir, SourceClusterClient source) {
        this.weir = weir;
        this.source = source;
    }

    /// Copies the offsets of the selected groups. An offset that is already higher in the target is
    /// kept.
    ///
    /// @param endOffsets the exclusive end offsets of the copied partitions, at which committed
    ///   offsets are capped
    Result run(Map<TopicPartition, Long> endOffsets, GroupFilter filter) {
        int groups = 0;
        long deadlineNs = System.nanoTime() + PENDING_OFFSETS_WAIT_NS;
        var withoutMemory = new MissingGroups(missing::add);
        var listings = listGroups();
        for (var pattern :
                filter.unmatched(listings.stream().map(GroupListing::groupId).toList())) {
            missing.add(
                    "--group %s matches no group that the source lists: check its spelling and the user's permissions"
                            .formatted(pattern));
        }
        for (var listing : listings) {
            var group = listing.groupId();
            try {
                if (filter.test(group) && copy(listing, endOffsets, deadlineNs)) {
                    groups++;
                    warnIfActive(listing);
                }
            } catch (ClientException.Rejected e) {
                if (!withoutMemory.addIfFull(group, e)) {
                    missing.add(
                            "Weir rejected the offsets of group %s: %s"
                                    .formatted(group, e.getMessage()));
                }
            } catch (MigrationException e) {
                if (e.isRetriable()) {
                    throw e;
                }
                missing.add("group %s was not copied: %s".formatted(group, e.getMessage()));
            }
        }
        return new Result(
                groups, List.copyOf(warnings), List.copyOf(missing), withoutMemory.error());
    }

    /// Copies a group of any type, and returns whether it has offsets in the copied topics.
    private boolean copy(
            GroupListing listing, Map<TopicPartition, Long> endOffsets, long deadlineNs) {
        var group = listing.groupId();
        return switch (listing.protocol()) {
            // Kafka Connect's workers and Confluent's registry use a group only to elect a leader.
            case "connect", "sr" -> false;
            case "share" ->
                    new ShareGroupCopier(weir, source, warnings::add, missing::add)
                            .copy(group, endOffsets);
            default ->
                    commit(
                            group,
                            stableOffsets(group, endOffsets.keySet(), deadlineNs),
                            endOffsets);
        };
    }

    private void warnIfActive(GroupListing listing) {
        if (listing.groupState().filter(GroupState.STABLE::equals).isPresent()) {
            warnings.add(
                    "group %s still has members in the source: records that they process from now on are delivered again in Weir"
                            .formatted(listing.groupId()));
        }
    }

    private List<GroupListing> listGroups() {
        return source.call("to list groups", admin -> admin.listGroups().all()).stream()
                .sorted(Comparator.comparing(GroupListing::groupId))
                .toList();
    }

    /// Returns a group's offsets once no transaction has pending offsets for them. A transaction
    /// can be committed before its marker reaches the group, and the offsets before it would make
    /// the group process its input again.
    private Map<TopicPartition, CommittedOffset> stableOffsets(
            String group, Set<TopicPartition> partitions, long deadlineNs) {
        var offsets = committed(group, false);
        offsets.keySet().retainAll(partitions);
        var pending = new HashSet<>(offsets.keySet());
        while (!pending.isEmpty()) {
            // Kafka's Admin leaves out the partitions with pending offsets instead of failing.
            var stable = committed(group, true);
            stable.keySet().retainAll(partitions);
            offsets.putAll(stable);
            pending.removeAll(stable.keySet());
            if (!pending.isEmpty() && System.nanoTime() - deadlineNs >= 0) {
                missing.add(
                        "group %s has an open transaction in %d partition(s): only the offsets before it were copied; wait until it has ended"
                                .formatted(group, pending.size()));
                break;
            }
            LockSupport.parkNanos(pending.isEmpty() ? 0 : POLL_NS);
        }
        return offsets;
    }

    private Map<TopicPartition, CommittedOffset> committed(String group, boolean requiresStable) {
        var options = new ListConsumerGroupOffsetsOptions().requireStable(requiresStable);
        var found =
                source.call(
                        "for the offsets of " + group,
                        admin ->
                                admin.listConsumerGroupOffsets(group, options)
                                        .partitionsToOffsetAndMetadata());
        var offsets = new HashMap<TopicPartition, CommittedOffset>();
        found.forEach(
                (partition, committed) -> {
                    if (committed != null) {
                        offsets.put(
                                new TopicPartition(partition.topic(), partition.partition()),
                                new CommittedOffset(committed.offset(), committed.metadata()));
                    }
                });
        return offsets;
    }

    /// Copies the offsets of a consumer group, and returns whether it has any.
    private boolean commit(
            String group,
            Map<TopicPartition, CommittedOffset> sourceOffsets,
            Map<TopicPartition, Long> endOffsets) {
        if (sourceOffsets.isEmpty()) {
            return false;
        }
        var capped = new HashMap<>(sourceOffsets);
        capped.replaceAll(
                (partition, committed) ->
                        new CommittedOffset(
                                Math.min(
                                        committed.offset(), endOffsets.getOrDefault(partition, 0L)),
                                committed.metadata()));
        if (new GroupOffsets(weir.admin()).advance(group, capped)) {
            warnings.add(
                    "group %s is ahead of the source in some partitions: its higher offsets in Weir were kept"
                            .formatted(group));
        }
        return true;
    }
}
