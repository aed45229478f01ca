// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.QuorumException;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/// Tests how [MetadataDiskReserve] creates and releases its ballast file as free space changes.
class MetadataDiskReserveTest {

    private static final long WATERMARK = (1 << 20) + 5;

    @TempDir private Path directory;

    private long usable = 10 * WATERMARK;

    @Test
    void reservesWatermarkBytes() throws IOException {
        var reserve = MetadataDiskReserve.reserve(directory, WATERMARK, () -> usable);

        assertThat(Files.size(directory.resolve("ballast"))).isEqualTo(WATERMARK);
        assertThat(reserve.isExhausted()).isFalse();
    }

    @Test
    void releasesBallastBelowWatermark() {
        var reserve = MetadataDiskReserve.reserve(directory, WATERMARK, () -> usable);

        usable = WATERMARK - 1;

        assertThat(reserve.isExhausted()).isTrue();
        assertThat(directory.resolve("ballast")).doesNotExist();
    }

    @Test
    void failsToStartWithoutSpaceForReserveAndWatermark() {
        usable = 2 * WATERMARK - 1;

        assertThatThrownBy(() -> MetadataDiskReserve.reserve(directory, WATERMARK, () -> usable))
                .isInstanceOf(QuorumException.Io.class)
                .hasMessageContaining("disk nearly full");
    }

    @Test
    void reusesExistingBallast() {
        MetadataDiskReserve.reserve(directory, WATERMARK, () -> usable);
        usable = WATERMARK;

        assertThat(MetadataDiskReserve.reserve(directory, WATERMARK, () -> usable).isExhausted())
                .isFalse();
    }

    @Test
    void zeroWatermarkDisablesReserve() {
        usable = 0;

        assertThat(MetadataDiskReserve.reserve(directory, 0, () -> usable).isExhausted()).isFalse();
        assertThat(directory.resolve("ballast")).doesNotExist();
    }
}
