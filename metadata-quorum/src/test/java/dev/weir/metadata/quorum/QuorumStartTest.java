// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.DirectoryIdentity;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.UUID;
import java.util.stream.IntStream;

/// Checks that the quorum fails to start, with a one-line error, on an unusable directory or a port
/// in use.
@Execution(ExecutionMode.CONCURRENT)
@Tag("long")
class QuorumStartTest {

    @TempDir private Path temporary;

    private Path directory;
    private DirectoryIdentity identity;

    @BeforeEach
    void formatDirectory() {
        directory = temporary.resolve("quorum");
        identity = MetadataQuorum.format(directory, UUID.randomUUID(), QuorumTestNode.NODE);
    }

    @Test
    void rejectsUnformattedDirectory() {
        assertStartFails(
                QuorumTestNode.config(temporary.resolve("other")),
                QuorumException.NotFormatted.class);
    }

    @Test
    void rejectsDirectoryOfAnotherCluster() {
        assertStartFails(
                QuorumConfigFixtures.with(UUID.randomUUID(), QuorumTestNode.config(directory)),
                QuorumException.ForeignDirectory.class);
    }

    @Test
    void rejectsDirectoryOfAnotherNode() {
        assertStartFails(
                QuorumConfigFixtures.singleVoter(directory, 9, 0, new SimpleMeterRegistry()),
                QuorumException.ForeignDirectory.class);
    }

    @Test
    void rejectsForeignRaftGroup() throws IOException {
        Files.createDirectories(directory.resolve("raft/" + UUID.randomUUID()));

        assertStartFails(QuorumTestNode.config(directory), QuorumException.ForeignDirectory.class);
    }

    @Test
    void rejectsMissingRaftDirectory() throws IOException {
        delete(directory.resolve("raft"));

        assertStartFails(QuorumTestNode.config(directory), QuorumException.WipedDirectory.class);
    }

    @Test
    void rejectsMissingVoteFile() throws IOException {
        Files.delete(vote());

        assertStartFails(QuorumTestNode.config(directory), QuorumException.WipedDirectory.class);
    }

    @Test
    void rejectsEmptyVoteFile() throws IOException {
        Files.write(vote(), new byte[0]);

        assertStartFails(QuorumTestNode.config(directory), QuorumException.WipedDirectory.class);
    }

    @Test
    void rejectsMissingLog() throws IOException {
        QuorumTestNode.start(QuorumTestNode.config(directory)).close();
        try (var files = Files.list(vote().getParent())) {
            for (var file : files.toList()) {
                if (file.getFileName().toString().startsWith("log_")) {
                    Files.delete(file);
                }
            }
        }
        delete(group().resolve("sm"));
        Files.createDirectory(group().resolve("sm"));

        assertStartFails(QuorumTestNode.config(directory), QuorumException.WipedDirectory.class);
    }

    @Test
    void rejectsVoteFileWithChangedTerm() throws IOException {
        QuorumTestNode.start(QuorumTestNode.config(directory)).close();
        Files.writeString(vote(), Files.readString(vote()).replace("term=1", "term=0"));

        assertCorrupt(directory, vote() + " is corrupt");
    }

    @ParameterizedTest
    @ValueSource(strings = {"snapshot", "checksum", "no checksum"})
    void rebuildsCorruptSnapshotFromLog(String damage) throws IOException {
        try (var node = QuorumTestNode.start(QuorumTestNode.config(directory)).withBroker()) {
            node.createTopic("a");
        }
        var snapshots = group().resolve("sm");
        switch (damage) {
            case "snapshot" -> flipAByteIn(snapshots, "snapshot.");
            case "checksum" -> Files.writeString(only(snapshots, "*.md5"), "not a checksum");
            default -> Files.delete(only(snapshots, "*.md5"));
        }

        try (var node = QuorumTestNode.start(QuorumTestNode.config(directory))) {
            assertThat(node.topics()).containsExactly("a");
        }
        assertThat(snapshots.resolve(RaftLogChecker.DAMAGED_SNAPSHOT)).exists();
    }

    @Test
    void rejectsCorruptOrMissingSnapshotWhoseEntriesArePurged() throws IOException {
        var tuning =
                QuorumConfigFixtures.tuning(
                        new QuorumConfig.SnapshotConfig(20, 1, 3_600_000, 4 << 10));
        var config = QuorumConfigFixtures.with(tuning, QuorumTestNode.config(directory));
        try (var node = QuorumTestNode.start(config).withBroker()) {
            IntStream.range(0, 60).forEach(i -> node.createTopic("topic-" + i));
        }
        var snapshots = group().resolve("sm");
        flipAByteIn(snapshots, "snapshot.");

        assertCorrupt(directory, "the log no longer has its entries");
        assertThat(snapshots.resolve(RaftLogChecker.DAMAGED_SNAPSHOT)).doesNotExist();

        delete(snapshots);
        assertCorrupt(directory, "in neither a log segment nor a snapshot");
    }

    @Test
    void rejectsLogCorruptedInTheMiddle() throws IOException {
        var killed = temporary.resolve("killed");
        try (var node = QuorumTestNode.start(QuorumTestNode.config(directory)).withBroker()) {
            node.createTopic("a");
            LiveDirectoryCopier.copy(directory, killed);
        }
        flipAByteIn(killed.resolve("raft/" + identity.clusterId() + "/current"), "log_");

        assertCorrupt(killed, "log_inprogress_0 is corrupt");
        // The failed start has released the lock of Ratis.
        Files.copy(
                only(vote().getParent(), "log_*"),
                only(killed.resolve("raft/" + identity.clusterId() + "/current"), "log_*"),
                StandardCopyOption.REPLACE_EXISTING);
        QuorumTestNode.start(QuorumTestNode.config(killed)).close();
    }

    @Test
    void quarantinesUnreadableVotersFileAndStarts() throws IOException {
        QuorumTestNode.start(QuorumTestNode.config(directory)).close();
        var voters = vote().resolveSibling("raft-meta.conf");
        Files.write(voters, new byte[] {1, 2, 3});

        QuorumTestNode.start(QuorumTestNode.config(directory)).close();

        assertThat(vote().resolveSibling("raft-meta.conf.damaged")).exists();
    }

    @Test
    void reportsVotersFileThatLacksThisVoter() throws IOException {
        QuorumTestNode.start(QuorumTestNode.config(directory)).close();
        var voters = vote().resolveSibling("raft-meta.conf");
        var content = Files.readAllBytes(voters);
        var id = identity.directoryId().toString().getBytes(StandardCharsets.US_ASCII);
        var at =
                new String(content, StandardCharsets.ISO_8859_1)
                        .indexOf(new String(id, StandardCharsets.ISO_8859_1));
        content[at] = (byte) (content[at] == '1' ? '2' : '1');
        Files.write(voters, content);

        assertThatThrownBy(() -> QuorumTestNode.start(QuorumTestNode.config(directory)))
                .isInstanceOf(QuorumException.Corrupt.class)
                .hasMessageContaining(voters + " is corrupt");
    }

    @Test
    void rejectsLockedDirectory() {
        try (var node = QuorumTestNode.start(QuorumTestNode.config(directory))) {
            assertStartFails(
                    QuorumTestNode.config(directory), QuorumException.DirectoryLocked.class);
            assertThat(node.quorum().status().isHealthy()).isTrue();
        }
    }

    @Test
    void failsOnPortInUseAndStartsOnceItIsFree() throws IOException {
        int port;
        try (var taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            port = taken.getLocalPort();
            assertStartFails(
                    QuorumConfigFixtures.singleVoter(
                            directory, QuorumTestNode.NODE, port, new SimpleMeterRegistry()),
                    QuorumException.BindFailed.class);
        }

        var config =
                QuorumConfigFixtures.singleVoter(
                        directory, QuorumTestNode.NODE, port, new SimpleMeterRegistry());
        try (var node = QuorumTestNode.start(config)) {
            assertThat(node.quorum().port()).isEqualTo(port);
        }
    }

    @Test
    void releasesDirectoryLockAfterFailedStart() throws IOException {
        Files.createDirectories(directory.resolve("raft/" + UUID.randomUUID()));
        assertStartFails(QuorumTestNode.config(directory), QuorumException.ForeignDirectory.class);

        assertStartFails(QuorumTestNode.config(directory), QuorumException.ForeignDirectory.class);
    }

    private static void assertStartFails(
            QuorumConfig config, Class<? extends QuorumException> exception) {
        var halts = new RecordingHaltCallback();
        assertThatThrownBy(() -> MetadataQuorum.start(config, ConfigKeys::validate, halts))
                .isInstanceOf(exception)
                .hasMessageNotContaining("\n");
        assertThat(halts.reasons()).isEmpty();
    }

    private static void assertCorrupt(Path directory, String detail) {
        assertThatThrownBy(() -> QuorumTestNode.start(QuorumTestNode.config(directory)))
                .isInstanceOf(QuorumException.Corrupt.class)
                .hasMessageContainingAll(detail, "#a-metadata-file-is-corrupt")
                .hasMessageNotContainingAny("\n", "MD5");
    }

    private static Path only(Path directory, String glob) throws IOException {
        try (var files = Files.newDirectoryStream(directory, glob)) {
            return files.iterator().next();
        }
    }

    private static void flipAByteIn(Path directory, String prefix) throws IOException {
        try (var files = Files.list(directory)) {
            for (var file : files.toList()) {
                var name = file.getFileName().toString();
                if (name.startsWith(prefix) && !name.endsWith(".md5")) {
                    var bytes = Files.readAllBytes(file);
                    bytes[Math.min(bytes.length, 100) / 2] ^= 1;
                    Files.write(file, bytes);
                }
            }
        }
    }

    private Path group() {
        return directory.resolve("raft/" + identity.clusterId());
    }

    private Path vote() {
        return group().resolve("current/raft-meta");
    }

    private static void delete(Path path) throws IOException {
        try (var files = Files.walk(path)) {
            for (var file : files.toList().reversed()) {
                Files.delete(file);
            }
        }
    }
}
