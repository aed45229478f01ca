// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.timeline;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.UUID;

/// Tests how `TimelineHistory` determines whether one state of the cluster metadata descends from
/// another.
class TimelineHistoryTest {

    /// Timeline 1 has the offsets up to 10, and timeline 2 the later ones.
    private static final TimelineHistory HISTORY =
            TimelineHistory.NONE.branch(id(1), 0).branch(id(2), 10);

    @ParameterizedTest
    @CsvSource({
        "1, 1, 10, DESCENDS",
        "1, 2, 20, DESCENDS",
        "1, 2, 21, BEHIND",
        "1, 3, 21, BEHIND",
        "1, 1, 11, DIVERGED",
        "1, 1, 99, DIVERGED",
        "1, 3, 20, DIVERGED",
        "5, 5, 1, OTHER_FORMATION",
        "5, 5, 99, OTHER_FORMATION"
    })
    void comparesMetadataAtOffset20(
            int formation, int timeline, long offset, TimelineRelation expected) {
        var position = new TimelinePosition(id(formation), id(timeline), offset);

        assertThat(HISTORY.relationTo(position, 20)).isEqualTo(expected);
    }

    @Test
    void metadataWithoutATimelineDescendsFromNoPosition() {
        var position = HISTORY.position(20).orElseThrow();

        assertThat(TimelineHistory.NONE.position(20)).isEmpty();
        assertThat(TimelineHistory.NONE.relationTo(position, 19))
                .isEqualTo(TimelineRelation.BEHIND);
        assertThat(TimelineHistory.NONE.relationTo(position, 20))
                .isEqualTo(TimelineRelation.DIVERGED);
    }

    @Test
    void positionOnADroppedTimelineIsUnknown() {
        var history = HISTORY;
        for (int i = 3; i <= TimelineHistory.MAX_TIMELINES + 1; i++) {
            history = history.branch(id(i), 10L * (i - 1));
        }

        assertThat(history.timelines()).hasSize(TimelineHistory.MAX_TIMELINES);
        assertThat(history.relationTo(new TimelinePosition(id(1), id(1), 10), 99_999))
                .isEqualTo(TimelineRelation.UNKNOWN);
        assertThat(history.relationTo(new TimelinePosition(id(1), id(1), 11), 99_999))
                .isEqualTo(TimelineRelation.DIVERGED);
        assertThat(history.relationTo(new TimelinePosition(id(1), id(2), 20), 99_999))
                .isEqualTo(TimelineRelation.DESCENDS);
    }

    @Test
    void parsesOnlyItsOwnText() {
        var position = HISTORY.position(20).orElseThrow();

        assertThat(TimelinePosition.parse(position.toString())).contains(position);
        assertThat(TimelinePosition.parse("")).isEmpty();
        assertThat(TimelinePosition.parse("a:b:1")).isEmpty();
        assertThat(TimelinePosition.parse(position + ":1")).isEmpty();
    }

    private static UUID id(int number) {
        return new UUID(0, number);
    }
}
