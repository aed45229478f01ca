// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.time.Instant;

class AssumedSchemaIdTest {
    @Test
    void secondRestoreWithoutBackupSkipsIdsOfFirstRestoredCluster() {
        var first = Instant.parse("2027-03-01T00:00:00Z");
        int skippedIds = 86_400;
        assertThat(SchemaCopier.assumedHighestId(first.plusSeconds(skippedIds)))
                .isGreaterThan(SchemaCopier.assumedHighestId(first) + skippedIds + 10_000);
    }
}
