// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.address.VoterConfig;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.log.error.LogException;
import dev.weir.metadata.QuorumException;

import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;

/// Tests that concurrent attempts to format one node's storage directories, as `kafka-storage
/// format` would, all end up with the same ids.
@Timeout(60)
class NodeDirectoriesTest {
    private static final UUID CLUSTER_ID = new UUID(1, 2);

    @RepeatedTest(30)
    void concurrentFormatsAgreeOnOneIdentity(@TempDir Path directory) throws IOException {
        var file =
                Files.writeString(
                        directory.resolve("weir.properties"), "node.id=1\ndata.dir=data\n");
        var directories = new NodeDirectories(BrokerConfig.load(file));

        var other =
                CompletableFuture.supplyAsync(
                        () -> formatOnceUnlocked(directories), Thread.ofPlatform()::start);
        var voter = formatOnceUnlocked(directories);

        assertThat(voter).isEqualTo(other.join()).isEqualTo(directories.format(CLUSTER_ID));
    }

    private static VoterConfig formatOnceUnlocked(NodeDirectories directories) {
        while (!Thread.currentThread().isInterrupted()) {
            try {
                return directories.format(CLUSTER_ID);
            } catch (LogException.DirectoryLockedException | QuorumException.DirectoryLocked _) {
                Thread.yield();
            }
        }
        throw new AssertionError("the directories stayed locked");
    }
}
