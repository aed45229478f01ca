// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin.RefusedException;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumConfig;
import dev.weir.metadata.record.QuorumVoter;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.List;
import java.util.UUID;

/// Checks that a node could work as a voter of the metadata quorum, before it is added and the
/// quorum starts to depend on it.
final class VoterCandidateCheck {
    private static final int CONNECT_TIMEOUT_MS = 2_000;

    private VoterCandidateCheck() {}

    /// Checks that the node can start a quorum member.
    ///
    /// @return the current id of the metadata directory
    /// @throws RefusedException if the directory is not formatted
    /// @throws dev.weir.metadata.QuorumException if the quorum port cannot be bound
    static UUID requireStartable(BrokerConfig config) {
        var identity =
                MetadataQuorum.identityOf(config.metadataDir())
                        .orElseThrow(
                                () ->
                                        new RefusedException(
                                                config.metadataDir()
                                                        + " is not formatted; mount its disk, or"
                                                        + " run 'weir format' on that node"));
        var address = config.quorumListenAddress();
        MetadataQuorum.checkListener(new QuorumConfig.Listener(address.host(), address.port()));
        return identity.directoryId();
    }

    /// Checks that this host can connect to each voter. The leader only finds out whether the
    /// opposite direction works. Blocks for up to two seconds per voter.
    ///
    /// @throws RefusedException for the first voter that cannot be reached
    static void requireReachable(List<QuorumVoter> voters) {
        for (var voter : voters) {
            var address = voter.endpoint();
            try (var socket = new Socket()) {
                socket.connect(
                        new InetSocketAddress(address.host(), address.port()), CONNECT_TIMEOUT_MS);
            } catch (IOException e) {
                throw new RefusedException(
                        "it cannot connect to voter %d at %s (%s); check the network and that voter's quorum address"
                                .formatted(voter.nodeId(), address, e.getMessage()));
            }
        }
    }
}
