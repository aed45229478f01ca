// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.epoch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.epoch.LeaderEpochHistory.Entry;
import dev.weir.log.epoch.LeaderEpochHistory.EpochEnd;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/// Tests lookups, assignment, truncation and encoding of a [LeaderEpochHistory].
class LeaderEpochHistoryTest {

    private static final long LOG_END = 100;

    /// Epochs 2, 5 and 9 start at offsets 10, 20 and 50.
    private final LeaderEpochHistory history = history(2, 10, 5, 20, 9, 50);

    @Test
    void emptyHistoryHasNoEpochOrEndOffset() {
        assertThat(LeaderEpochHistory.empty().latestEpoch()).isEmpty();
        assertThat(LeaderEpochHistory.empty().endOffsetFor(0, 0)).isEmpty();
    }

    @Test
    void theLatestEpochEndsAtTheLogEnd() {
        assertThat(history.endOffsetFor(9, LOG_END)).hasValue(new EpochEnd(9, LOG_END));
    }

    @Test
    void anOlderEpochEndsWhereTheNextBegins() {
        assertThat(history.endOffsetFor(2, LOG_END)).hasValue(new EpochEnd(2, 20));
        assertThat(history.endOffsetFor(5, LOG_END)).hasValue(new EpochEnd(5, 50));
    }

    @Test
    void unknownEpochResolvesToLargestLowerEpoch() {
        assertThat(history.endOffsetFor(3, LOG_END)).hasValue(new EpochEnd(2, 20));
        assertThat(history.endOffsetFor(8, LOG_END)).hasValue(new EpochEnd(5, 50));
    }

    @Test
    void anEpochBelowAllEndsWhereTheOldestBegins() {
        assertThat(history.endOffsetFor(1, LOG_END)).hasValue(new EpochEnd(1, 10));
    }

    @Test
    void epochAboveLatestHasNoEndOffset() {
        assertThat(history.endOffsetFor(10, LOG_END)).isEmpty();
    }

    @Test
    void assigningTheLatestEpochAgainChangesNothing() {
        assertThat(history.assign(9, 60)).isSameAs(history);
    }

    @Test
    void aNewEpochBeginsAtItsFirstRecord() {
        assertThat(history.assign(11, 100)).isEqualTo(history(2, 10, 5, 20, 9, 50, 11, 100));
        assertThat(LeaderEpochHistory.empty().assign(0, 0)).isEqualTo(history(0, 0));
    }

    @Test
    void epochAtSameOffsetReplacesEmptyEpoch() {
        assertThat(history.assign(10, 50)).isEqualTo(history(2, 10, 5, 20, 10, 50));
    }

    @Test
    void rejectsDecreasingEpochOrOffset() {
        assertThatThrownBy(() -> history.assign(8, 100))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> history.assign(10, 49))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> history(2, 10, 2, 20))
                .isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> history(2, 10, 3, 10))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void epochAtReturnsEpochThatWroteOffset() {
        assertThat(history.epochAt(9)).isEmpty();
        assertThat(history.epochAt(10)).hasValue(2);
        assertThat(history.epochAt(19)).hasValue(2);
        assertThat(history.epochAt(20)).hasValue(5);
        assertThat(history.epochAt(1_000)).hasValue(9);
        assertThat(LeaderEpochHistory.empty().epochAt(0)).isEmpty();
    }

    @Test
    void truncationDropsEpochsStartingAtOrAboveOffset() {
        assertThat(history.truncateFromEnd(100)).isSameAs(history);
        assertThat(history.truncateFromEnd(51)).isSameAs(history);
        assertThat(history.truncateFromEnd(50)).isEqualTo(history(2, 10, 5, 20));
        assertThat(history.truncateFromEnd(15)).isEqualTo(history(2, 10));
        assertThat(history.truncateFromEnd(10)).isEqualTo(LeaderEpochHistory.empty());
    }

    @Test
    void encodingRoundTrips() {
        var bytes = ByteBuffer.wrap(history.encode());

        assertThat(LeaderEpochHistory.decode(bytes)).isEqualTo(history);
        assertThat(bytes.hasRemaining()).isFalse();
        assertThat(LeaderEpochHistory.decode(ByteBuffer.wrap(LeaderEpochHistory.empty().encode())))
                .isEqualTo(LeaderEpochHistory.empty());
    }

    @Test
    void rejectsMalformedEncoding() {
        var bytes = history.encode();
        for (var length = 0; length < bytes.length; length++) {
            var truncated = ByteBuffer.wrap(Arrays.copyOf(bytes, length));
            assertThatThrownBy(() -> LeaderEpochHistory.decode(truncated))
                    .isInstanceOf(IllegalArgumentException.class);
        }
        var huge = ByteBuffer.allocate(4).putInt(0, Integer.MAX_VALUE);
        assertThatThrownBy(() -> LeaderEpochHistory.decode(huge))
                .isInstanceOf(IllegalArgumentException.class);
    }

    private static LeaderEpochHistory history(long... epochsAndOffsets) {
        var entries = new Entry[epochsAndOffsets.length / 2];
        for (var i = 0; i < entries.length; i++) {
            entries[i] = new Entry((int) epochsAndOffsets[2 * i], epochsAndOffsets[2 * i + 1]);
        }
        return new LeaderEpochHistory(List.of(entries));
    }

    @Test
    void truncationFromTheStartKeepsNoOffsetBelowIt() {
        var history = LeaderEpochHistory.empty().assign(1, 0).assign(2, 5).assign(4, 9);

        assertThat(history.truncateFromStart(7))
                .isEqualTo(LeaderEpochHistory.empty().assign(2, 7).assign(4, 9));
    }
}
