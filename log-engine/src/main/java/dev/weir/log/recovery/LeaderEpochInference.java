// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.recovery;

import java.util.List;
import java.util.OptionalInt;

/// What there is to tell with which leader epoch a batch was written: its checksum leaves that out.
///
/// Epochs never fall in a log, and a crash cannot make them fall: no position is written twice, so
/// what lies behind a batch came later. Where one does not fit, a disk has changed it, or the one
/// beside it.
///
/// Pure.
///
/// @param storedEpoch what the batch says
/// @param minEpoch the newest epoch of the batches before it, or what the history says here if that
///   is newer
/// @param isExact whether the history knows this batch: then its epoch is `atLeast`
/// @param followingEpochs epochs of the next two batches, or of as many as there are
record LeaderEpochInference(
        int storedEpoch, int minEpoch, boolean isExact, List<Integer> followingEpochs) {

    /// What the batch says, if that fits; else the only epoch that fits and differs in one bit.
    ///
    /// @return empty if it is not certain. To guess would be worse than to refuse: with an epoch
    ///   older than its own, a record of a replaced leader could pass for one of its successor's
    OptionalInt originalEpoch() {
        if (isExact) {
            return uniqueCandidate(minEpoch, minEpoch);
        }
        if (storedEpoch >= minEpoch
                && (followingEpochs.isEmpty() || storedEpoch <= followingEpochs.getFirst())) {
            return OptionalInt.of(storedEpoch);
        }
        // One batch alone that says less may be the one that has changed.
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
