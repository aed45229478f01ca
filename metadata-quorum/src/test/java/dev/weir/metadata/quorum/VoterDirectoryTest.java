// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.identity.DirectoryIdentity;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.UUID;

/// Tests how the contents of a metadata directory determine whether its node starts as a voter or
/// an observer.
class VoterDirectoryTest {
    private final UUID clusterId = UUID.randomUUID();
    @TempDir private Path path;

    @Test
    void directoryWithLogRunsMemberUntilItIsMarkedAsRemoved() throws IOException {
        var directory = new VoterDirectory(path);
        assertThat(directory.runsMember(false)).as("not formatted").isFalse();
        var identity = MetadataQuorum.format(path, clusterId, 1);
        assertThat(directory.runsMember(false)).isFalse();
        assertThat(directory.runsMember(true)).isTrue();

        createSegment(identity);
        assertThat(directory.runsMember(false)).isTrue();

        directory.markRemoved();
        assertThat(directory.runsMember(true)).isFalse();
    }

    @Test
    void renewalReplacesIdAndLogAndRemembersThatQuorumExists() throws IOException {
        var directory = new VoterDirectory(path);
        var old = MetadataQuorum.format(path, clusterId, 1);
        createSegment(old);

        directory.renew(1, clusterId);
        directory.renew(1, clusterId);

        var renewed = MetadataQuorum.identityOf(path).orElseThrow();
        assertThat(renewed.directoryId()).isNotEqualTo(old.directoryId());
        assertThat(directory.wasEverRemoved()).isTrue();
        assertThat(directory.runsMember(false)).as("no log yet").isFalse();
        createSegment(renewed);
        assertThat(directory.runsMember(false)).isTrue();
    }

    private void createSegment(DirectoryIdentity identity) throws IOException {
        Files.createFile(
                RaftGroupDirectory.groupPath(path, identity).resolve("current/log_inprogress_0"));
    }
}
