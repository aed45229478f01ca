// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.disk.WritePriority;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// Tests that [DiskShareAdmission] keeps appends from using up a disk's reserved space between two
/// measurements of the free space.
class DiskShareAdmissionTest {

    private static final long MIB = 1 << 20;
    private static final Directory EMPTY = new Directory("/data", 2_000 * MIB, 2_000 * MIB);
    private static final TopicIdPartition LARGE = new TopicIdPartition(new UUID(1, 1), 0);
    private static final TopicIdPartition SMALL = new TopicIdPartition(new UUID(2, 2), 0);

    private long grownBytes;

    private final DiskShareAdmission admission =
            new DiskShareAdmission(
                    log -> Optional.of(log.equals(LARGE) ? "large" : "small"),
                    () -> Map.of("large", grownBytes),
                    () -> grownBytes);

    @Test
    void rejectsAnOwnerThatFillsTheDiskBeforeTheNextMeasurement() {
        admission.onMeasured(EMPTY, 0);

        fill();

        assertThat((EMPTY.freeBytes() - grownBytes) / MIB).isBetween(160L, 165L);
        assertThat(admission.rejectedOwners()).containsExactly("large");
        assertThat(admission.isNearlyFull()).isTrue();
        assertThat(admission.admitsAppend(SMALL, MIB, WritePriority.NORMAL)).isTrue();
    }

    @Test
    void admitsTheOwnerAgainOnlyAfterAMeasurementFindsSpace() {
        admission.onMeasured(EMPTY, 0);
        fill();

        admission.onMeasured(new Directory("/data", 0, 0), grownBytes);
        assertThat(admission.admitsAppend(LARGE, MIB, WritePriority.NORMAL)).isFalse();

        admission.onMeasured(EMPTY, grownBytes);
        assertThat(admission.admitsAppend(LARGE, MIB, WritePriority.NORMAL)).isTrue();
        assertThat(admission.isNearlyFull()).isFalse();
    }

    @Test
    void ownerAboveItsShareCanEndTransactions() {
        admission.onMeasured(EMPTY, 0);
        fill();
        assertThat(admission.admitsAppend(LARGE, MIB, WritePriority.COPY)).isTrue();

        grownBytes += 8 * MIB;

        assertThat(admission.admitsAppend(LARGE, MIB, WritePriority.COPY)).isFalse();
        assertThat(admission.admitsAppend(LARGE, 78, WritePriority.MARKER)).isTrue();
    }

    private void fill() {
        while (grownBytes < EMPTY.freeBytes()
                && admission.admitsAppend(LARGE, MIB, WritePriority.NORMAL)) {
            grownBytes += MIB;
        }
    }
}
