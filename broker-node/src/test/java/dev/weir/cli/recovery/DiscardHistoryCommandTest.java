// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.cli.CliRunResult;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.UUID;

/// Tests which quorum configurations `weir discard-history` accepts, on a formatted node that is
/// not running.
class DiscardHistoryCommandTest {

    private static final String SECOND = "2@127.0.0.1:2:" + UUID.randomUUID();
    private static final String THIRD = "3@127.0.0.1:3:" + UUID.randomUUID();

    @TempDir private Path directory;

    @Test
    void rejectsSoleVoter() throws IOException {
        var voter = format("");
        assertRejected();

        listVoters(voter);
        assertRejected();
    }

    @Test
    void rejectsVoterThatIsNotInQuorumVoters() throws IOException {
        format("");
        listVoters(SECOND, THIRD);

        assertRejected();
    }

    @Test
    void movesLogOfVoterWithOtherVoters() throws IOException {
        listVoters(format(""), SECOND, THIRD);

        assertThat(discard().succeeded()).startsWith("Moved");
    }

    @Test
    void acceptsBrokerOutsideOfTheQuorum() throws IOException {
        format("cluster.bootstrap=127.0.0.1:2\n");

        assertThat(discard().succeeded()).startsWith("Moved");
    }

    private void assertRejected() {
        var result = discard();

        assertThat(result.exitCode()).isEqualTo(1);
        assertThat(result.err()).contains("quorum.voters must list this node");
        assertThat(directory.resolve("data")).isDirectoryNotContaining("glob:**/discarded-*");
    }

    /// Returns the node's entry for `quorum.voters`, if it is a voter.
    private String format(String settings) throws IOException {
        Files.writeString(config(), "node.id=1\ndata.dir=data\n" + settings);
        var command = "format --config " + config() + " --cluster-id " + UUID.randomUUID();
        var lines = CliRunResult.of(command).succeeded().lines().toList();
        return lines.getLast().replace("voter ", "");
    }

    private void listVoters(String... voters) throws IOException {
        Files.writeString(
                config(), "quorum.voters=" + String.join(",", voters), StandardOpenOption.APPEND);
    }

    private CliRunResult discard() {
        return CliRunResult.of("discard-history --execute --config " + config());
    }

    private Path config() {
        return directory.resolve("weir.properties");
    }
}
