// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;

/// Tests which files of a data directory [ReplicaQuarantiner] moves.
class ReplicaQuarantinerTest {

    @Test
    void discardMovesOnlyFilesThatWeirCreated(@TempDir Path data) throws IOException {
        var partition = UUID.randomUUID() + "-0";
        var own =
                List.of(
                        partition,
                        partition + ".1700000000000.damaged",
                        partition + ".00000000000000ff.gone",
                        "meta.properties",
                        "running-marker",
                        "recovery-point-offset-checkpoint",
                        "replication-offset-checkpoint",
                        "known-time",
                        "known-time.tmp",
                        "metadata-origin",
                        "log-dirs",
                        "failed",
                        "unproven",
                        "duplicate-node");
        var others = List.of("weir.properties", "node.key", "notes.tmp", "metadata", "discarded-1");
        for (var names : List.of(own, others)) {
            for (var name : names) {
                Files.createFile(data.resolve(name));
            }
        }

        ReplicaQuarantiner.discard(List.of(data), "discarded-2", UUID.randomUUID(), 1);

        assertThat(data.resolve("discarded-2").toFile().list())
                .containsExactlyInAnyOrderElementsOf(own);
        assertThat(others).allSatisfy(name -> assertThat(data.resolve(name)).exists());
    }
}
