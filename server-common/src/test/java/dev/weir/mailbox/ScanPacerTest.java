// SPDX-License-Identifier: Apache-2.0
package dev.weir.mailbox;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ScanPacerTest {
    @ParameterizedTest
    @CsvSource({"30000, 10, 300", "30000, 60000, 3000", "300, 60000, 100"})
    void pauseIsBoundedByDurationPartitionsAndMaximum(int partitions, long scanMs, long pauseMs) {
        var pacer = new ScanPacer();

        pacer.onScanned(partitions, -scanMs, 0);

        assertThat(pacer.isDue(pauseMs - 1)).isFalse();
        assertThat(pacer.isDue(pauseMs)).isTrue();
    }
}
