// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// Tests exactly-once processing with a banking application. Its worker processes must apply each
/// money transfer once, although nodes and workers are killed with `kill -9`. [StreamsBankIT] tests
/// the same with Kafka Streams.
///
/// Each test takes about six minutes and runs in a separate CI job. If the tests shared one
/// two-core machine, nodes would restart so slowly that a run would include only a quarter as many
/// kills.
@Timeout(value = 20, unit = TimeUnit.MINUTES)
class BankIT {
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path directory;

    @Test
    @Tag("bank-grpc")
    void transformAppliesEachTransferOnce() {
        BankHarness.run(directory, GrpcBankWorker.class);
    }

    @Test
    @Tag("bank-kafka")
    void kafkaProducerAppliesEachTransferOnce() {
        BankHarness.run(directory, KafkaBankWorker.class);
    }
}
