// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.formation;

import dev.weir.address.VoterConfig;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.identity.AtomicFile;
import dev.weir.metadata.record.QuorumVoter;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/// Reads and writes the file `initial-voters` in `data.dir`, which lists the quorum voters with
/// which the cluster was created. If the file exists, the node knows that its cluster has already
/// been created. Each line holds one voter, in the format of the `quorum.voters` setting.
///
/// The methods block, and throw [QuorumException] if the file is corrupt or inaccessible.
public final class InitialVotersFile {
    private final Path file;

    public InitialVotersFile(Path dataDir) {
        file = dataDir.resolve("initial-voters");
    }

    public boolean exists() {
        return Files.exists(file);
    }

    /// Returns the voters, or empty if the file does not exist.
    Optional<List<QuorumVoter>> read() {
        try {
            return Optional.of(
                    Files.readAllLines(file).stream()
                            .map(VoterConfig::parse)
                            .map(InitialVotersFile::toVoter)
                            .toList());
        } catch (NoSuchFileException _) {
            return Optional.empty();
        } catch (IOException e) {
            throw new QuorumException.Io(file, "read", e);
        } catch (IllegalArgumentException e) {
            throw new QuorumException.Corrupt(file, String.valueOf(e.getMessage()));
        }
    }

    private static QuorumVoter toVoter(VoterConfig voter) {
        var directoryId = voter.directoryId();
        if (directoryId == null) {
            throw new IllegalArgumentException("voter " + voter + " has no directory id");
        }
        return new QuorumVoter(voter.nodeId(), directoryId, voter.address().toEndpoint());
    }

    /// Replaces the voters if the file exists. A voter whose log is discarded starts from this file
    /// again, so it must list the current voters. Durable on return.
    ///
    /// @param voters entries with directory ids
    public void replaceIfPresent(List<VoterConfig> voters) {
        if (Files.exists(file)) {
            write(voters.stream().map(InitialVotersFile::toVoter).toList());
        }
    }

    /// Writes the file atomically. Durable on return.
    void write(List<QuorumVoter> voters) {
        var text = voters.stream().map(voter -> voter + "\n").collect(Collectors.joining());
        AtomicFile.write(file, text.getBytes(StandardCharsets.UTF_8));
    }
}
