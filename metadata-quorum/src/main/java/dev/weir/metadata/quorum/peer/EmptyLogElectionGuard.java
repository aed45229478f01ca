// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.QuorumException;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/// Prevents the quorum from electing a leader with an empty metadata log after an operator has run
/// `weir discard-history` on every voter. Such a leader would start the cluster again with no
/// topics (ADR 0024).
///
/// A `discarded-*` subdirectory proves that the cluster has a history. While one exists, this voter
/// does not vote for any candidate with an empty log, including itself.
///
/// The simulator does not cover this class.
///
/// Thread-safe.
public final class EmptyLogElectionGuard {

    /// The prefix of the subdirectories that `weir discard-history` creates.
    public static final String PREFIX = "discarded-";

    private final Path directory;
    private final boolean exists;
    private final Set<String> peersWithEmptyLog = ConcurrentHashMap.newKeySet();
    private volatile boolean isOwnLogEmpty;

    /// Checks the metadata directory for discarded logs.
    ///
    /// @throws QuorumException.Io if the directory cannot be listed
    EmptyLogElectionGuard(Path directory) {
        this.directory = directory;
        try (var entries = Files.newDirectoryStream(directory, PREFIX + "*")) {
            exists = entries.iterator().hasNext();
        } catch (IOException e) {
            throw new QuorumException.Io(directory, "list", e);
        }
    }

    /// Returns whether a log that ends at `last` may be elected, or may end a recovery.
    boolean accepts(RaftLogPosition last) {
        return !exists || !isEmpty(last);
    }

    /// Tests the term, because a vote request encodes an empty log with index 0, but no entry has
    /// term 0.
    private static boolean isEmpty(RaftLogPosition last) {
        return last.term() <= 0;
    }

    void onOwnLog(RaftLogPosition last) {
        isOwnLogEmpty = isEmpty(last);
    }

    void onPeerLog(String peer, RaftLogPosition last) {
        if (isEmpty(last)) {
            peersWithEmptyLog.add(peer);
        } else {
            peersWithEmptyLog.remove(peer);
        }
    }

    /// Returns a line for an operator if neither this voter nor any of `peers` has a log.
    Optional<String> blocker(Set<String> peers) {
        if (!exists || !isOwnLogEmpty || peers.isEmpty() || !peersWithEmptyLog.containsAll(peers)) {
            return Optional.empty();
        }
        return Optional.of(
                "no voter has a metadata log, because 'weir discard-history' was run on every"
                        + " voter. The cluster will not start with empty metadata. This node's"
                        + " discarded log is kept in "
                        + directory.resolve(PREFIX + "TIME")
                        + "; restore one voter as in"
                        + " docs/guides/recovery.md#every-voter-has-discarded-its-history");
    }
}
