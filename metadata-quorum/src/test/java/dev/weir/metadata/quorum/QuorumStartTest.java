// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.config.ConfigKeys;
import dev.weir.metadata.identity.DirectoryIdentity;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/// Checks that the quorum fails to start, with a one-line error, on an unusable directory or a port
/// in use.
@Execution(ExecutionMode.CONCURRENT)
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
    void rejectsCorruptSnapshot() throws IOException {
        QuorumTestNode.start(QuorumTestNode.config(directory)).close();
        flipAByteIn(group().resolve("sm"), "snapshot.");

        assertStartFails(QuorumTestNode.config(directory), QuorumException.StartFailed.class);
    }

    @Test
    void rejectsLogCorruptedInTheMiddle() throws IOException {
        var killed = temporary.resolve("killed");
        try (var node = QuorumTestNode.start(QuorumTestNode.config(directory)).withBroker()) {
            node.createTopic("a");
            LiveDirectoryCopier.copy(directory, killed);
        }
        flipAByteIn(killed.resolve("raft/" + identity.clusterId() + "/current"), "log_");

        assertStartFails(QuorumTestNode.config(killed), QuorumException.StartFailed.class);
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
                .isInstanceOf(QuorumException.StartFailed.class)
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
