// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.memory;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests that the limit on memory-mapped segments grows with the heap, but stays below the kernel's
/// limit on mappings.
class MappingLimitTest {

    /// Covers https://github.com/apache/kafka/pull/4358.
    @ParameterizedTest
    @CsvSource({
        "65530, 512, 8192",
        "65530, 8192, 32765",
        "1048576, 8192, 131072",
        "6000, 512, 3000",
        "'', 8192, 32765"
    })
    void leavesHalfOfTheKernelLimitToTheJvm(
            String kernelLimit, long heapMib, int expected, @TempDir Path directory)
            throws IOException {
        var sysctl = Files.writeString(directory.resolve("max_map_count"), kernelLimit + "\n");

        assertThat(MappingLimit.of(sysctl, heapMib << 20)).isEqualTo(expected);
    }

    @Test
    void readsTheWholeNumberFromTheKernel() {
        assertThat(MappingLimit.ofThisProcess()).isGreaterThan(1_000);
    }
}
