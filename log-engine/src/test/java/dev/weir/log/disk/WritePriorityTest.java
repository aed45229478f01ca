// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.disk;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Comparator;
import java.util.stream.Stream;

/// Tests the order in which writes of different priorities are refused as a full disk's reserved
/// space is used up.
class WritePriorityTest {

    @Test
    void groupsLeaveSpaceForEveryWriteThatEndsATransaction() {
        var minFreeBytes =
                Stream.of(
                                WritePriority.GROUP_STATE,
                                WritePriority.GROUP_STATE.atLeader(),
                                WritePriority.TRANSACTION_STATE,
                                WritePriority.TRANSACTION_STATE.atLeader(),
                                WritePriority.MARKER,
                                WritePriority.STATE_COMPACTION)
                        .map(priority -> priority.minFreeBytes(64L << 20))
                        .toList();

        assertThat(minFreeBytes).doesNotHaveDuplicates();
        assertThat(minFreeBytes).isSortedAccordingTo(Comparator.<Long>reverseOrder());
    }
}
