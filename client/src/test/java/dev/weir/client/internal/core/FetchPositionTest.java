// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import static dev.weir.client.internal.core.FetchPosition.NO_EPOCH;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.OptionalLong;
import java.util.stream.LongStream;

/// Tests that a consumer's fetch position remembers the leader epochs of the records that it has
/// read, so that an offset can be paired with the epoch of the preceding record.
///
/// The position starts at offset 10 in epoch 1. It then advances over offsets 10 and 11 in epoch 2,
/// and over offsets 12 and 13 in epoch 3.
class FetchPositionTest {

    private final FetchPosition cursor = at(10);

    @BeforeEach
    void read() {
        cursor.assumeEpoch(1);
        cursor.advanceTo(12, 2);
        cursor.advanceTo(14, 3);
    }

    @Test
    void offsetHasTheEpochOfTheRecordBeforeIt() {
        cursor.assumeEpoch(9);

        assertThat(LongStream.rangeClosed(9, 15).mapToInt(cursor::epochAt))
                .containsExactly(NO_EPOCH, 1, 2, 2, 3, 3, NO_EPOCH);
    }

    @Test
    void seekKeepsTheEpochOnlyOfAnOffsetThatWasPassed() {
        assertThat(LongStream.of(9, 12, 14, 15).mapToInt(offset -> seek(offset).lastFetchedEpoch()))
                .containsExactly(NO_EPOCH, 2, 3, NO_EPOCH);
        assertThat(seek(12).epochAt(10)).isEqualTo(1);
    }

    @Test
    void offsetThatMayFollowALostRecordKeepsTheLostEpoch() {
        assertThat(cursor.rewindIfDiverged(12)).isTrue();
        cursor.advanceTo(13, 4);

        assertThat(cursor.epochAt(13)).isEqualTo(4);
        assertThat(LongStream.of(13, 14).mapToInt(cursor::earliestEpochAt)).containsOnly(3);
        assertThat(seek(14).lastFetchedEpoch()).isEqualTo(NO_EPOCH);
        cursor.advanceTo(15, 4);
        assertThat(cursor.earliestEpochAt(15)).isEqualTo(4);
    }

    @Test
    void forgetsTheOldestEpochs() {
        for (int i = 0; i < 100; i++) {
            cursor.advanceTo(15 + i, 4 + i);
        }

        assertThat(cursor.epochAt(14)).isEqualTo(NO_EPOCH);
        assertThat(cursor.epochAt(100)).isEqualTo(89);
    }

    private FetchPosition seek(long offset) {
        var next = at(offset);
        next.inheritEpochs(cursor);
        return next;
    }

    private static FetchPosition at(long offset) {
        return new FetchPosition(OptionalLong.of(offset), NO_EPOCH);
    }
}
