// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// Tests when an observer can catch up from a voter's `RecentBatches` instead of loading the whole
/// metadata image, depending on the observer's metadata offset.
class RecentBatchesTest {
    private final RecentBatches recent = new RecentBatches();
    private final ClusterImage first = activate(ClusterImage.EMPTY);

    @Test
    void returnsExactlyTheBatchesBetweenTwoImages() {
        var second = apply(first);
        var fourth = apply(apply(second));
        apply(fourth);

        assertThat(between(second, fourth).orElseThrow())
                .extracting(RecentBatches.Entry::offset)
                .containsExactly(3L, 4L);
        assertThat(between(fourth, fourth)).contains(List.of());
    }

    @Test
    void refusesTheSameOffsetOnAnotherTimeline() {
        var second = apply(first);
        var third = apply(second);

        assertThat(between(activate(first), second)).isEmpty();
        assertThat(between(activate(first), third)).isEmpty();
    }

    @Test
    void refusesToSkipAnInstalledSnapshot() {
        var installed = activate(apply(first));

        assertThat(between(first, installed)).isEmpty();
        assertThat(between(first, apply(installed))).isEmpty();
    }

    @Test
    void forgetsOldBatches() {
        var last = first;
        for (int i = 0; i <= RecentBatches.MAX_BATCHES; i++) {
            last = apply(last);
        }

        assertThat(between(first, last)).isEmpty();
    }

    private Optional<List<RecentBatches.Entry>> between(ClusterImage from, ClusterImage to) {
        return recent.between(from.position().orElseThrow(), to);
    }

    private ClusterImage apply(ClusterImage before) {
        recent.add(before, before.offset() + 1, 1, new byte[1]);
        return activate(before);
    }

    private static ClusterImage activate(ClusterImage image) {
        long next = image.offset() + 1;
        var batch = MetadataBatch.activation(next, next, Optional.of(UUID.randomUUID()));
        return ((ApplyResult.Applied) image.apply(batch, next, next)).image();
    }
}
