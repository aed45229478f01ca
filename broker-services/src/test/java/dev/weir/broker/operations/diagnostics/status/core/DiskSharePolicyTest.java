// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/// Tests whose writes a nearly full disk rejects, depending on how much of the disk each user
/// holds.
class DiskSharePolicyTest {

    private static final long MB = 1_000_000;

    @ParameterizedTest
    @CsvSource({
        "100000, 80000, 4200, false",
        "100000, 80000, 3900, true",
        "100000, 10000, 3900, false",
        "100000, 10000, 500, true",
        "100000, 900, 0, false",
        "10000000, 9900000, 11000, false",
        "10000000, 9900000, 10000, true"
    })
    void largestOwnerIsRejectedFirst(long totalMb, long heldMb, long freeMb, boolean isRejected) {
        var disk = new NodeReport.Directory("/data", totalMb * MB, freeMb * MB);

        assertThat(
                        DiskSharePolicy.isNearlyFull(disk)
                                && DiskSharePolicy.isAboveShare(heldMb * MB, disk))
                .isEqualTo(isRejected);
    }

    @Test
    void diskOfUnknownSizeRejectsNobody() {
        assertThat(DiskSharePolicy.isNearlyFull(new NodeReport.Directory("/data", 0, 0))).isFalse();
    }
}
