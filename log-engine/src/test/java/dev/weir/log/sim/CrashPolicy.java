// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.sim;

import java.util.SplittableRandom;

/// Determines which unsynced changes of a [SimulatedDisk] survive a power loss.
///
/// @param sectors the probability that an unsynced 512-byte sector has its new content
/// @param sizes the probability that a file has one of its unsynced sizes
/// @param entries the probability that an unsynced creation, rename or deletion survives
/// @param seed the seed for the random choices
public record CrashPolicy(double sectors, double sizes, double entries, long seed) {

    private static final double[] PROBABILITIES = {0.1, 0.5, 0.9};

    /// Returns a policy under which everything survives, as in a process crash.
    public static CrashPolicy all() {
        return new CrashPolicy(1, 1, 1, 0);
    }

    /// Returns a policy under which no unsynced change survives.
    public static CrashPolicy none() {
        return new CrashPolicy(0, 0, 0, 0);
    }

    /// Returns a policy under which sizes and names survive but data does not, so new space reads
    /// as zeros.
    public static CrashPolicy onlyMetadata() {
        return new CrashPolicy(0, 1, 1, 0);
    }

    /// Returns a policy with a probability of 0.1, 0.5 or 0.9 for each kind of change, chosen from
    /// `seed`.
    public static CrashPolicy random(long seed) {
        var random = new SplittableRandom(seed);
        return new CrashPolicy(
                PROBABILITIES[random.nextInt(PROBABILITIES.length)],
                PROBABILITIES[random.nextInt(PROBABILITIES.length)],
                PROBABILITIES[random.nextInt(PROBABILITIES.length)],
                seed);
    }
}
