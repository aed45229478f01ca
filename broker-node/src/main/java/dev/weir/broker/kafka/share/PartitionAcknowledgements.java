// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.share;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Validates the acknowledgement batches that one request contains for one partition, and converts
/// them to ranges of offsets with the same type. A batch has either one type for all its offsets,
/// or one type for each.
///
/// Not thread-safe.
final class PartitionAcknowledgements {

    /// Indexed by Kafka's code.
    private static final List<Acknowledgement.Type> TYPES =
            List.of(
                    Acknowledgement.Type.GAP,
                    Acknowledgement.Type.ACCEPT,
                    Acknowledgement.Type.RELEASE,
                    Acknowledgement.Type.REJECT,
                    Acknowledgement.Type.RENEW);

    private final TopicIdPartition partition;
    private final boolean allowsRenewal;
    private final List<Acknowledgement> ranges = new ArrayList<>();
    private @Nullable String problem;

    /// @param allowsRenewal the request's `IsRenewAck` (KIP-1222)
    PartitionAcknowledgements(TopicIdPartition partition, boolean allowsRenewal) {
        this.partition = partition;
        this.allowsRenewal = allowsRenewal;
    }

    /// Adds the next batch of the request. Both offsets are inclusive.
    void add(long firstOffset, long lastOffset, List<Byte> types) {
        if (problem == null) {
            problem = findProblem(firstOffset, lastOffset, types);
        }
        if (problem != null) {
            return;
        }
        int start = 0;
        for (int end = 1; end <= types.size(); end++) {
            boolean isLast = end == types.size();
            if (isLast || !types.get(end).equals(types.get(start))) {
                long last = isLast ? lastOffset : firstOffset + end - 1;
                ranges.add(
                        Acknowledgement.of(
                                partition, firstOffset + start, last, TYPES.get(types.get(start))));
                start = end;
            }
        }
    }

    private @Nullable String findProblem(long firstOffset, long lastOffset, List<Byte> types) {
        long previous = ranges.isEmpty() ? -1 : ranges.getLast().lastOffset();
        if (firstOffset <= previous || lastOffset < firstOffset) {
            return "the acknowledged offsets %d to %d must be ascending and above %d"
                    .formatted(firstOffset, lastOffset, previous);
        }
        if (types.size() != 1 && types.size() - 1L != lastOffset - firstOffset) {
            return "the offsets %d to %d have %d acknowledge types; send one, or one per offset"
                    .formatted(firstOffset, lastOffset, types.size());
        }
        for (byte type : types) {
            if (type < 0 || type >= TYPES.size()) {
                return "the acknowledge type must be from 0 to 4, not " + type;
            }
            if (TYPES.get(type) == Acknowledgement.Type.RENEW && !allowsRenewal) {
                return "a request that renews locks must set IsRenewAck";
            }
        }
        return null;
    }

    /// Returns why a batch is invalid, in which case none of the ranges may be applied.
    Optional<ShareFailure> failure() {
        return Optional.ofNullable(problem).map(ShareFailure::invalid);
    }

    List<Acknowledgement> ranges() {
        return ranges;
    }
}
