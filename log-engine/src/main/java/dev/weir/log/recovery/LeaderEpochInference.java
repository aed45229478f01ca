// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import java.util.List;
import java.util.OptionalInt;

/// Infers the original leader epoch of a batch from the epoch history and the neighboring batches.
/// The batch CRC does not cover that field, so it cannot reveal corruption there.
///
/// Epochs never decrease within a log, even after a crash, because no file position is written
/// twice. An epoch that is out of order therefore means that it, or that of a neighboring batch, is
/// corrupt.
///
/// @param storedEpoch the epoch in the batch header
/// @param minEpoch the latest epoch of the preceding batches, or the history's epoch for this
///   offset if that is higher
/// @param isExact whether the history covers this batch, in which case its epoch is `minEpoch`
/// @param followingEpochs the epochs of up to two following batches
record LeaderEpochInference(
        int storedEpoch, int minEpoch, boolean isExact, List<Integer> followingEpochs) {

    /// Returns the stored epoch if it is consistent, and otherwise the only consistent epoch that
    /// differs from it in one bit.
    ///
    /// @return empty if the epoch is uncertain. A guess would be worse than failing recovery: with
    ///   a wrong epoch, a record of a deposed leader could be mistaken for one of its successor.
    OptionalInt originalEpoch() {
        if (isExact) {
            return uniqueCandidate(minEpoch, minEpoch);
        }
        if (storedEpoch >= minEpoch
                && (followingEpochs.isEmpty() || storedEpoch <= followingEpochs.getFirst())) {
            return OptionalInt.of(storedEpoch);
        }
        // If only one following batch has a lower epoch, that batch could be the corrupt one.
        var isOutvoted =
                followingEpochs.size() > 1
                        && storedEpoch > followingEpochs.getFirst()
                        && storedEpoch > followingEpochs.getLast();
        var isBelow = storedEpoch < minEpoch && !followingEpochs.isEmpty();
        return isOutvoted || isBelow
                ? uniqueCandidate(
                        minEpoch,
                        followingEpochs.stream().mapToInt(epoch -> epoch).min().orElseThrow())
                : OptionalInt.empty();
    }

    private OptionalInt uniqueCandidate(int from, int to) {
        if (storedEpoch >= from && storedEpoch <= to) {
            return OptionalInt.of(storedEpoch);
        }
        var found = OptionalInt.empty();
        for (var bit = 0; bit < Integer.SIZE; bit++) {
            var candidate = storedEpoch ^ 1 << bit;
            if (candidate >= from && candidate <= to) {
                if (found.isPresent()) {
                    return OptionalInt.empty();
                }
                found = OptionalInt.of(candidate);
            }
        }
        return found;
    }
}
