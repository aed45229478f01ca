// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;

/// Tests the everyday use of `weir apply`, `weir diff` and `weir export` on three nodes.
@Timeout(120)
class ClusterFilesTest {
    @SharedCluster private static TestCluster cluster;

    @Test
    void diffShowsWhatApplyChanges(@TempDir Path directory) throws IOException {
        // One node, because another may not have applied the last change yet.
        var connection = "--via-bootstrap --bootstrap " + cluster.member(1).address();
        var files = new FilesOperator(directory.resolve("files"), connection);
        files.declare(
                """
                topics:
                  files-orders: {partitions: 2, replication-factor: 2, config: {retention.ms: 30d}}
                groups:
                  files-billing: {share.ordering: key}
                """);

        var diff = files.onFiles("diff");

        assertThat(diff.exitCode()).as(diff.err()).isEqualTo(3);
        assertThat(diff.out())
                .isEqualTo(
                        """
                        + topic files-orders: partitions 2, replication-factor 2, retention.ms 30d
                        + group settings files-billing: share.ordering key
                        2 to create, 0 to update, 0 to delete
                        """);
        assertThat(files.apply()).isEqualTo(diff.out() + "applied 2 change(s)\n");

        files.declare("topics: {files-orders: {partitions: 3, replication-factor: 3}}");
        assertThat(files.apply())
                .contains(
                        "~ topic files-orders: partitions 2 -> 3, retention.ms 30d -> (default)",
                        "~ topic files-orders: replication-factor 2 -> 3",
                        "warning: topic files-orders: retention.ms changes from 30d to 7d",
                        "warning: topic files-orders grows from 2 to 3 partitions");

        var exported = new FilesOperator(directory.resolve("exported"), connection);
        exported.onFiles("export --scope files-*").succeeded();
        assertThat(exported.contents().get("topics.yaml"))
                .endsWith(
                        "topics:\n  files-orders:\n    partitions: 3\n    replication-factor: 3\n");
        assertThat(exported.onFiles("diff --prune").succeeded())
                .contains(FilesOperator.NO_DIFFERENCE);
    }
}
