// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.retention;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests the remedy that [RetentionWarningMonitor] reports while retention is suspended.
class RetentionMonitorTest {

    @Test
    void remedyForSuspendedRetentionCoversNodeThatNeverReturns() {
        assertThat(RetentionWarningMonitor.pending(List.of(3)).remedy())
                .contains("weir cluster remove-broker", "weir cluster config");
    }
}
