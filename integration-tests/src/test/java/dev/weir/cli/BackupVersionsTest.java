// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ReadRequest;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.client.AdminResults;
import dev.weir.client.WeirClient;
import dev.weir.common.checksum.ChecksummedFrame;
import dev.weir.common.checksum.ChecksummedFrame.DecodeResult;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests that a backup of every format version can be restored. The backups are checked in, and
/// were written by a binary that chose the lowest version for their content.
///
/// Each backup has the topic `orders` with a group's offset, and what its version has added.
@Tag("commands")
class BackupVersionsTest {

    private static final Path ARCHIVE = Path.of("src/test/resources/backups.zip");

    @TempDir private Path directory;

    /// Support for old storage formats is removed, and old backups can no longer be restored:
    /// <https://github.com/cockroachdb/cockroach/issues/117010>
    @ParameterizedTest(name = "version {0}")
    @CsvSource({
        "1, '', topic list, orders",
        "2, '', acl list, alice",
        "3, '', quota list, 100",
        "4, ' --allow-incomplete', topic list, corrupt",
        "5, '', queue list, workers",
        "6, '', schema list, orders-value",
        "7, ' --topic orders', topic list, orders",
        "8, '', topic list, trimmed"
    })
    void restoresBackupOfEveryVersion(int version, String options, String query, String expected)
            throws IOException {
        var backup = unpack(version);
        var manifest = Files.readAllBytes(backup.resolve("backup.manifest"));
        assertThat(ChecksummedFrame.decode("BKUP", 8, manifest))
                .isInstanceOfSatisfying(
                        DecodeResult.Valid.class,
                        frame -> assertThat(frame.version()).isEqualTo(version));

        try (var node = TestCluster.singleNode(directory.resolve("node"))) {
            run(node, "backup restore " + backup + options).succeeded();

            assertThat(values(node)).containsExactly("first", "second", "third");
            try (var client = WeirClient.connect(node.address())) {
                // A backup that lacks records holds the group's offset at the partition's start.
                assertThat(
                                AdminResults.offsets(
                                                client.admin()
                                                        .listGroupOffsets("billing", List.of()))
                                        .values())
                        .containsExactly(version == 4 || version == 7 ? 0L : 1L);
            }
            assertThat(run(node, query).succeeded()).contains(expected);
        }
    }

    private static List<String> values(TestNode node) {
        var request = ReadRequest.newBuilder();
        request.getTopicBuilder().setName("orders");
        request.getStartBuilder().setOffset(0);
        return FetchServiceGrpc.newBlockingStub(node.channel())
                .read(request.build())
                .getRecordsList()
                .stream()
                .map(record -> record.getValue().toStringUtf8())
                .toList();
    }

    private Path unpack(int version) throws IOException {
        var backup = directory.resolve("backup");
        try (var zip = FileSystems.newFileSystem(ARCHIVE)) {
            var root = zip.getPath("version-" + version);
            try (var paths = Files.walk(root)) {
                for (var path : paths.toList()) {
                    Files.copy(path, backup.resolve(root.relativize(path).toString()));
                }
            }
        }
        return backup;
    }

    private static CliRunResult run(TestNode node, String line) {
        return CliRunResult.of(line + " --bootstrap " + node.address());
    }
}
