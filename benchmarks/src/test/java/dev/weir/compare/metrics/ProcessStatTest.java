// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import org.junit.jupiter.api.Test;

import java.nio.file.Files;
import java.nio.file.Path;

/// Tests parsing CPU times from `/proc/PID/stat`.
class ProcessStatTest {

    @Test
    void sumsUserAndSystemTimeForAnyCommandName() {
        var line =
                "4711 (a) b (c)) S 1 4711 4711 0 -1 4194560 100 200 3 4 150 50 1000 25 20 0 30 0"
                        + " 12345 1000000 200\n";

        var stat = ProcessStat.parse(line);

        assertThat(stat.ownSeconds()).isEqualTo(2.0);
        assertThat(stat.childSeconds()).isEqualTo(10.25);
    }

    @Test
    void parsesStatOfRunningJvm() throws Exception {
        var stat = ProcessStat.parse(Files.readString(Path.of("/proc/self/stat")));

        assertThat(stat.ownSeconds()).isPositive();
    }

    @Test
    void rejectsMalformedLine() {
        assertThatIllegalArgumentException()
                .isThrownBy(() -> ProcessStat.parse("4711 (a) S 1"))
                .withMessageStartingWith("not a line of /proc/PID/stat");
    }
}
