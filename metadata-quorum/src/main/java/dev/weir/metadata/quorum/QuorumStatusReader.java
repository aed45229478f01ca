// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.identity.DirectoryIdentity;

import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.ServerRpcProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.util.LifeCycle;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.OptionalInt;

/// Builds a [QuorumStatus] from the state of the Ratis server. The fields are not read atomically,
/// so they may be slightly inconsistent.
final class QuorumStatusReader {

    private QuorumStatusReader() {}

    static QuorumStatus read(
            RaftServer.Division division,
            DirectoryIdentity identity,
            long metadataOffset,
            boolean isActiveController) {
        var info = division.getInfo();
        var leader = info.getLeaderId();
        return new QuorumStatus(
                identity.clusterId(),
                identity.nodeId(),
                identity.directoryId(),
                role(info),
                leader == null ? OptionalInt.empty() : OptionalInt.of(RaftPeerIds.nodeId(leader)),
                info.getCurrentTerm(),
                division.getRaftLog().getLastCommittedIndex(),
                info.getLastAppliedIndex(),
                metadataOffset,
                isActiveController,
                info.getLifeCycleState() == LifeCycle.State.RUNNING,
                division.getRaftConf().getCurrentPeers().stream()
                        .map(QuorumStatusReader::voter)
                        .sorted(Comparator.comparingInt(QuorumStatus.VoterStatus::nodeId))
                        .toList());
    }

    /// Returns the progress of the leader and of each follower that has responded in this term, or
    /// an empty list if this node is not the leader.
    static List<QuorumStatus.Progress> progress(RaftServer.Division division) {
        var info = division.getInfo();
        // Ratis returns the match indices without peer ids, in the order of its follower list. The
        // list is read before and after them to detect a concurrent change of the voters.
        var before = followers(info);
        long[] matchIndices = info.getFollowerMatchIndices();
        var followers = followers(info);
        if (matchIndices == null) {
            return List.of();
        }
        var progress = new ArrayList<QuorumStatus.Progress>();
        if (matchIndices.length == followers.size() && ids(before).equals(ids(followers))) {
            for (int i = 0; i < matchIndices.length; i++) {
                var follower = followers.get(i);
                if (matchIndices[i] >= 0) {
                    progress.add(
                            new QuorumStatus.Progress(
                                    RaftPeerIds.nodeId(
                                            RaftPeerId.valueOf(follower.getId().getId())),
                                    matchIndices[i],
                                    follower.getLastRpcElapsedTimeMs()));
                }
            }
        }
        // Read last, so that no follower appears to be ahead of the leader.
        long lastIndex = division.getRaftLog().getNextIndex() - 1;
        progress.add(new QuorumStatus.Progress(RaftPeerIds.nodeId(division.getId()), lastIndex, 0));
        return List.copyOf(progress);
    }

    private static List<ServerRpcProto> followers(DivisionInfo info) {
        return info.getRoleInfoProto().getLeaderInfo().getFollowerInfoList();
    }

    private static List<RaftPeerProto> ids(List<ServerRpcProto> followers) {
        return followers.stream().map(ServerRpcProto::getId).toList();
    }

    private static QuorumStatus.Role role(DivisionInfo info) {
        if (info.getLifeCycleState() != LifeCycle.State.RUNNING) {
            return QuorumStatus.Role.OUT;
        }
        return switch (info.getCurrentRole()) {
            case LEADER -> QuorumStatus.Role.LEADER;
            case FOLLOWER -> QuorumStatus.Role.FOLLOWER;
            case CANDIDATE -> QuorumStatus.Role.CANDIDATE;
            case LISTENER, UNRECOGNIZED -> QuorumStatus.Role.OUT;
        };
    }

    private static QuorumStatus.VoterStatus voter(RaftPeer peer) {
        return new QuorumStatus.VoterStatus(
                RaftPeerIds.nodeId(peer.getId()),
                RaftPeerIds.directoryId(peer.getId()),
                peer.getAddress());
    }
}
