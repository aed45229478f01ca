// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/// Tests exactly-once processing under `kill -9` of nodes and workers. Each test takes about six
/// minutes. [StreamsBankIT] runs the same test with Kafka Streams.
///
/// Each test runs in a separate CI shard. If the tests shared two cores, their nodes would restart
/// slowly and be killed only a quarter as often.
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
