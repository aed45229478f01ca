// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.broker.service.share.model.ShareApiErrors;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Function;

/// Validates the acknowledgements of one fetch, divides them into polls of a limited size, and
/// collects their errors by index in the request. Not thread-safe.
final class AcknowledgementQueue {

    /// An upper bound for the encoded size of an acknowledgement without a reason.
    private static final int ENTRY_BYTES = 64;

    /// Enough for the records of one poll, and within the limits for a message between nodes.
    private static final int MAX_POLL_BYTES = ShareLimits.MAX_RECORDS * ENTRY_BYTES;

    private static final int MAX_BYTES_PER_CHARACTER = 3;

    private final List<Acknowledgement> valid = new ArrayList<>();
    private final List<Integer> requestIndexes = new ArrayList<>();
    private final SortedMap<Integer, ApiError> errors = new TreeMap<>();

    /// The entries of `valid` below this index have a result.
    private int settled;

    /// The entries from `settled` to this index, exclusive, are in the current poll.
    private int taken;

    /// @param checkPartition returns why the caller may not acknowledge in a partition
    AcknowledgementQueue(
            List<Acknowledgement> requested,
            Function<TopicIdPartition, Optional<ApiError>> checkPartition) {
        for (int i = 0; i < requested.size(); i++) {
            var each = requested.get(i);
            var error = checkPartition.apply(each.partition()).or(() -> validate(each));
            if (error.isPresent()) {
                errors.put(i, error.get());
            } else {
                valid.add(each.withReason(each.reason()));
                requestIndexes.add(i);
            }
        }
    }

    private static Optional<ApiError> validate(Acknowledgement each) {
        if (each.firstOffset() < 0 || each.lastOffset() < each.firstOffset()) {
            return Optional.of(
                    ApiError.badField(
                            "offsets",
                            "must be ascending and not negative, not "
                                    + each.firstOffset()
                                    + " to "
                                    + each.lastOffset()));
        }
        if (each.delayMs() < Acknowledgement.DEFAULT_DELAY
                || each.delayMs() > ShareLimits.MAX_DELAY_MS) {
            return Optional.of(
                    ApiError.badField(
                            "delay_ms",
                            "must be from 0 to "
                                    + ShareLimits.MAX_DELAY_MS
                                    + ", not "
                                    + each.delayMs()));
        }
        return Optional.empty();
    }

    /// Returns whether [#take] has returned all valid acknowledgements.
    boolean isEmpty() {
        return taken == valid.size();
    }

    /// Returns whether any acknowledgement has a result from the coordinator.
    boolean hasResults() {
        return settled > 0;
    }

    /// Returns the acknowledgements of the next poll.
    List<Acknowledgement> take() {
        for (int bytes = 0; !isEmpty() && bytes < MAX_POLL_BYTES; taken++) {
            bytes += ENTRY_BYTES + MAX_BYTES_PER_CHARACTER * valid.get(taken).reason().length();
        }
        return List.copyOf(valid.subList(settled, taken));
    }

    /// Records the result of the current poll. After a retry, a refusal may only mean that the
    /// earlier attempt was applied.
    void settle(SessionPoller.Reply reply, String group) {
        for (int refused : reply.polled().refused()) {
            int index = settled + refused;
            errors.put(
                    requestIndexes.get(index),
                    reply.isRetry()
                            ? ShareApiErrors.unconfirmed(group)
                            : ShareApiErrors.refused(valid.get(index)));
        }
        settled = taken;
    }

    /// Fails all acknowledgements that have no result yet.
    void failRemaining(ApiError error) {
        requestIndexes.subList(settled, valid.size()).forEach(index -> errors.put(index, error));
        taken = valid.size();
        settled = taken;
    }

    SortedMap<Integer, ApiError> errors() {
        return errors;
    }
}
