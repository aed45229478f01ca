// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import static dev.weir.broker.service.remote.upload.UploadProgress.MAX_STEP_MS;
import static dev.weir.broker.service.remote.upload.UploadProgress.WINDOW_MS;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class UploadProgressTest {

    private final UploadProgress progress = new UploadProgress();

    @Test
    void reportsAnUploadThatHangsWithoutAnError() {
        assertThat(progress.update(1, 10, true, false, MAX_STEP_MS - 1, 0)).isEmpty();
        assertThat(progress.update(1, 10, true, false, MAX_STEP_MS, 1).orElse(""))
                .contains("object store");
    }

    @Test
    void reportsACommitThatIsNotAccepted() {
        assertThat(progress.update(1, 10, true, true, 0, 0)).isEmpty();
        assertThat(progress.update(2, 10, true, true, 0, MAX_STEP_MS)).isEmpty();
        assertThat(progress.update(2, 10, true, true, 0, 2 * MAX_STEP_MS).orElse(""))
                .contains("controller");
    }

    @Test
    void reportsABacklogOnlyWhileItGrowsOrGetsNoTurn() {
        assertThat(progress.update(1, 9L << 30, true, false, 0, 0)).isEmpty();
        assertThat(progress.update(2, 8L << 30, true, false, 0, WINDOW_MS)).isEmpty();
        assertThat(progress.update(3, 9L << 30, true, false, 0, 2 * WINDOW_MS)).isPresent();
        assertThat(progress.update(3, 9L << 30, true, false, 0, 3 * WINDOW_MS)).isPresent();
        assertThat(progress.update(4, 0, false, false, 0, 3 * WINDOW_MS + 1)).isEmpty();
    }
}
