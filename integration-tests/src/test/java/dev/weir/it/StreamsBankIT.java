// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// Tests that a Kafka Streams application processes bank transfers exactly once while nodes and
/// application processes are killed. This is the Kafka Streams variant of [BankIT]. It takes about
/// six minutes.
@Tag("bank-streams")
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class StreamsBankIT {
    @Test
    void kafkaStreamsAppliesEachTransferOnce(
            @TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) {
        BankHarness.run(directory, StreamsBankWorker.class);
    }
}
