// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.operations.diagnostics.status.core.NodeReport.Directory;

import org.junit.jupiter.api.Test;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

/// Tests that a hung file system does not block [DiskSpaceReader].
class DiskSpaceReaderTest {

    /// A disk hangs, and the statistics API hangs with it (Elasticsearch #40326, #52616).
    @Test
    void hungFileSystemIsUnknownAndOccupiesOneThread() {
        var hang = new CompletableFuture<Directory>();
        var queries = new AtomicLong();
        var disks =
                new DiskSpaceReader(
                        List.of(Path.of("/hung")),
                        _ -> {
                            queries.incrementAndGet();
                            return hang.join();
                        });
        try {
            for (int i = 0; i < 3; i++) {
                assertThat(disks.read())
                        .succeedsWithin(Duration.ofSeconds(60))
                        .isEqualTo(List.of(new Directory("/hung", 0, 0)));
            }
            assertThat(queries.get()).isLessThanOrEqualTo(1);
            assertThat(disks.oldestQueryMs()).isPositive();
        } finally {
            hang.complete(new Directory("/hung", 1, 1));
        }
    }
}
