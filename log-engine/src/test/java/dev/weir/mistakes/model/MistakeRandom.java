// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes.model;

import java.util.List;
import java.util.SplittableRandom;

/// The source of all random choices in the model of operator mistakes.
public interface MistakeRandom {

    /// Returns a number from 0 to `bound` (exclusive), which must be positive.
    int nextInt(int bound);

    boolean nextBoolean();

    /// Like [#nextInt], for a size that may depend on timing, such as a number of files. Returns 0
    /// if `size` is 0.
    int nextIndex(int size);

    default boolean chance(int perMille) {
        return nextInt(1_000) < perMille;
    }

    default <T> T pick(List<T> choices) {
        return choices.get(nextInt(choices.size()));
    }

    /// Returns choices for a cluster that is not deterministic. The size given to [#nextIndex]
    /// affects neither the relative position of its result nor any later choice.
    static MistakeRandom of(SplittableRandom random) {
        return new MistakeRandom() {
            @Override
            public int nextInt(int bound) {
                return random.nextInt(bound);
            }

            @Override
            public boolean nextBoolean() {
                return random.nextBoolean();
            }

            @Override
            public int nextIndex(int size) {
                return (int) (random.nextDouble() * size);
            }
        };
    }
}
