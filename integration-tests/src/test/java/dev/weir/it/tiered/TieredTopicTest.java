// SPDX-License-Identifier: Apache-2.0
package dev.weir.it.tiered;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;

/// A short end-to-end test of tiered storage. The other tests of this package cover it in detail.
class TieredTopicTest {

    @Test
    void bothProtocolsReadRecordsThatHaveLeftTheDisk(@TempDir Path directory) throws Exception {
        try (var tiered = TieredCluster.onDirectory(directory, 1)) {
            tiered.createTopic("events", 1);
            tiered.produce("events", List.of("a", "b"));
            tiered.awaitOnlyRemote("events", 0, 2);
            tiered.produce("events", List.of("c"));

            assertThat(tiered.readKafka("events", 3)).containsExactly("a", "b", "c");
            assertThat(tiered.readGrpc("events", 3)).containsExactly("a", "b", "c");
        }
    }
}
