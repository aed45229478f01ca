// SPDX-License-Identifier: Apache-2.0
package dev.weir.diskspace;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;

/// Tests when the placeholder files that reserve disk space ([Ballast]) are released and restored,
/// on a disk whose free space the test sets.
class BallastTest {

    private static final long BYTES = 4L * Ballast.STEP_BYTES;
    private static final int INODES = 4;
    private static final long PLENTY = 1L << 40;

    @TempDir private Path directory;

    /// The capacity that the ballast and the free space share.
    private long capacityBytes = PLENTY;

    private long capacityInodes = PLENTY;
    private Ballast ballast;

    @BeforeEach
    void createBallast() {
        ballast = new Ballast(directory, this::space);
        ballast.refill(BYTES, INODES);
        capacityBytes = BYTES;
        capacityInodes = INODES;
    }

    @Test
    void releasesOnlyWhatAWriteNeeds() {
        ballast.run(() -> requireFree(Ballast.STEP_BYTES + 1));

        assertThat(heldBytes()).isEqualTo(BYTES - 2L * Ballast.STEP_BYTES);
    }

    @Test
    void failsAWriteThatNeedsMoreThanTheBallast() {
        assertThatThrownBy(() -> ballast.run(() -> requireFree(BYTES + 1)))
                .matches(DiskShortage::isCauseOf);
    }

    @Test
    void releasesNothingForAnotherError() {
        var error = new UncheckedIOException(new IOException("Input/output error"));

        assertThatThrownBy(
                        () ->
                                ballast.run(
                                        () -> {
                                            throw error;
                                        }))
                .isSameAs(error);
        assertThat(heldBytes()).isEqualTo(BYTES);
    }

    @Test
    void makesRoomForInodesWithoutReleasingBytes() {
        assertThat(ballast.makeRoom(0, 3)).isTrue();

        assertThat(heldInodes()).isEqualTo(1);
        assertThat(heldBytes()).isEqualTo(BYTES);
        assertThat(ballast.makeRoom(0, INODES + 1)).isFalse();
    }

    @Test
    void refillsOnlyWhenThereIsAmpleSpace() {
        assertThat(ballast.makeRoom(BYTES, INODES)).isTrue();

        ballast.refill(BYTES, INODES);
        assertThat(heldBytes()).isZero();
        assertThat(heldInodes()).isZero();

        capacityBytes = PLENTY;
        capacityInodes = PLENTY;
        ballast.refill(BYTES, INODES);
        assertThat(heldBytes()).isEqualTo(BYTES);
        assertThat(heldInodes()).isEqualTo(INODES);
    }

    private void requireFree(long bytes) {
        if (space().lacksBytes(bytes)) {
            throw new UncheckedIOException(DiskShortage.error());
        }
    }

    private DiskSpace space() {
        return new DiskSpace(
                PLENTY, capacityBytes - heldBytes(), PLENTY, capacityInodes - heldInodes());
    }

    private long heldBytes() {
        return directory.resolve(Ballast.FILE).toFile().length();
    }

    private int heldInodes() {
        var names = directory.resolve(Ballast.DIRECTORY).toFile().list();
        return names == null ? 0 : names.length;
    }
}
