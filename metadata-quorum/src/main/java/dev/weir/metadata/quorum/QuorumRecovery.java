// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.common.Endpoint;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.controller.core.RecoveredImage;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.peer.SupersededMarker;
import dev.weir.metadata.quorum.peer.VoterConnections;
import dev.weir.metadata.quorum.peer.VoterIntegrityFile;
import dev.weir.metadata.quorum.peer.VoterProbe;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.metadata.quorum.peer.core.RaftState;
import dev.weir.metadata.record.QuorumVoter;

import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.ProtoUtils;

import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/// Recovers the metadata quorum after a majority of its voters is permanently lost, by making one
/// surviving node the only voter (ADR 0032). That node must be stopped during the recovery.
///
/// The node's metadata directory gets a new id. Voters address each other by these ids, so a former
/// voter that comes back cannot reach the node. The node's Raft log is replaced by a snapshot of
/// the recovered metadata ([RecoveredImage]). The old files are kept.
///
/// An instance holds the metadata directory's lock until it is closed. Not thread-safe.
///
/// Two survivors that are both recovered while they cannot reach each other form two clusters, and
/// do not detect this.
///
/// The check for newer metadata covers only the voters that respond. It cannot see those that are
/// stopped or wait for disk space to start, so the operator must compare their previews.
public final class QuorumRecovery implements AutoCloseable {
    /// Keeps terms increasing for observers and Kafka clients, which may have seen later terms than
    /// the survivor.
    private static final long SKIPPED_TERMS = 1_000_000;

    private final MetadataDirectory directory;
    private final Runnable afterStep;

    /// The state of the directory before the recovery.
    public sealed interface Plan {
        /// The node is the only voter already, for example because it has been recovered.
        record AlreadySoleVoter() implements Plan {}

        /// An earlier recovery was interrupted, and can only be completed.
        record Interrupted() implements Plan {}

        /// The node can become the only voter.
        ///
        /// @param image the survivor's latest metadata
        /// @param logEnd its last log entry. Of several survivors, the greatest has the most
        ///   metadata.
        /// @param lastChangeTime when it last applied a change, by its own clock, if known
        /// @param isStale whether it has found its disk to be an older copy and has not caught up
        /// @param unreachable the other voters that do not respond, sorted by node id
        /// @param running the other voters that respond, sorted by node id
        /// @param isAfterRollback whether the metadata was restored from an older copy
        record Recoverable(
                ClusterImage image,
                RaftLogPosition logEnd,
                Optional<Instant> lastChangeTime,
                boolean isStale,
                List<QuorumVoter> unreachable,
                List<QuorumVoter> running,
                boolean isAfterRollback)
                implements Plan {}
    }

    QuorumRecovery(Path directory, int nodeId, Runnable afterStep) {
        this.directory = MetadataDirectory.open(directory, nodeId, null);
        this.afterStep = afterStep;
    }

    /// Locks the metadata directory of a stopped node.
    ///
    /// @throws QuorumException if the node is running, or the directory is not this node's
    public static QuorumRecovery open(Path directory, int nodeId) {
        return new QuorumRecovery(directory, nodeId, () -> {});
    }

    /// Returns the id of the cluster to which the directory belongs.
    public UUID clusterId() {
        return directory.identity().clusterId();
    }

    /// Reads the metadata and calls the other voters. Blocks for up to three seconds per address.
    ///
    /// @param configured the addresses from `quorum.voters` by node id, which are called in
    ///   addition to the recorded ones
    /// @param isAfterRollback whether to recover even a sole voter, because its metadata was rolled
    ///   back and would otherwise reuse leader epochs and producer ids. It is implied if the voter
    ///   has halted for that reason.
    /// @throws QuorumException.RecoveryRefused if the node has no metadata or was removed, the
    ///   quorum is not lost, or another node is the better choice
    /// @throws dev.weir.metadata.MetadataException if the log is corrupt or superseded
    public Plan plan(
            Map<Integer, Endpoint> configured,
            VoterConnections connections,
            boolean isAfterRollback) {
        if (RecoveryStaging.isPending(directory.path())) {
            return new Plan.Interrupted();
        }
        SupersededMarker.requireAbsent(directory.path());
        requireNotRemoved();
        RaftGroupDirectory.check(directory);
        var log = StoppedVoterLog.read(directory);
        var voters = peers(log.configuration().getPeersList());
        var oldVoters = peers(log.configuration().getOldPeersList());
        if (log.image().offset() == 0 || voters.isEmpty()) {
            throw new QuorumException.RecoveryRefused(
                    "node %d has no metadata log; run this on a node that was a voter"
                            .formatted(directory.identity().nodeId()));
        }
        var others =
                Stream.concat(voters.stream(), oldVoters.stream())
                        .distinct()
                        .filter(voter -> !isSelf(voter))
                        .sorted(Comparator.comparingInt(voter -> RaftPeerIds.nodeId(voter.getId())))
                        .toList();
        boolean isRolledBack = isAfterRollback || RollbackMarker.exists(directory.path());
        if (others.isEmpty() && !isRolledBack) {
            return new Plan.AlreadySoleVoter();
        }
        var running = new HashMap<RaftPeer, RaftState>();
        for (var voter : others) {
            call(connections, voter, configured, log.last())
                    .ifPresent(state -> running.put(voter, state));
        }
        var runningVoters =
                others.stream().filter(running::containsKey).map(RaftPeerIds::voter).toList();
        if (!others.isEmpty()
                && hasMajority(voters, running.keySet())
                && hasMajority(oldVoters, running.keySet())) {
            throw new QuorumException.RecoveryRefused(
                    "the majority is not lost, because voter(s) %s are running; start this node instead. If the voters still elect no leader, stop them all and run this again"
                            .formatted(runningVoters.stream().map(QuorumVoter::nodeId).toList()));
        }
        requireNoLeader(running);
        requireLongestLog(log.last(), running);
        return new Plan.Recoverable(
                log.image(),
                log.last(),
                log.lastChangeTime(),
                new VoterIntegrityFile(directory.path()).read().isStale(),
                others.stream()
                        .filter(voter -> !running.containsKey(voter))
                        .map(RaftPeerIds::voter)
                        .toList(),
                runningVoters,
                isRolledBack);
    }

    /// The log of a removed voter ends at its removal, and may list none of the current voters. Its
    /// node also runs without the directory's lock.
    private void requireNotRemoved() {
        if (new VoterDirectory(directory.path()).isRemoved()) {
            throw new QuorumException.RecoveryRefused(
                    "node %d was removed from the quorum, and lacks all metadata since then; run this on a node that was still a voter. If none is left, stop this node, delete %s, and run this again"
                            .formatted(
                                    directory.identity().nodeId(),
                                    directory.path().resolve(VoterDirectory.REMOVED_FILE)));
        }
    }

    private static List<RaftPeer> peers(List<RaftPeerProto> peers) {
        return peers.stream().map(ProtoUtils::toRaftPeer).toList();
    }

    private boolean isSelf(RaftPeer voter) {
        return voter.getId().toString().equals(directory.identity().peerId());
    }

    /// Returns the state of a voter, or empty if it does not respond at any of its addresses.
    private Optional<RaftState> call(
            VoterConnections connections,
            RaftPeer voter,
            Map<Integer, Endpoint> configured,
            RaftLogPosition last) {
        VoterNameResolverProvider.register();
        var addresses = new LinkedHashSet<>(List.of(voter.getAddress()));
        Optional.ofNullable(configured.get(RaftPeerIds.nodeId(voter.getId())))
                .ifPresent(
                        endpoint ->
                                addresses.add(
                                        RaftPeerIds.address(endpoint.host(), endpoint.port())));
        for (var address : addresses) {
            var result = VoterProbe.call(connections, voter.getId().toString(), address);
            if (result instanceof VoterProbe.Result.Running(var state)) {
                return Optional.of(state);
            }
            if (result.isRecoveredAfter(directory.identity().clusterId(), last.index())) {
                throw new QuorumException.RecoveryRefused(
                        "it has already been recovered on the node at %s; to add this node to it, see docs/guides/recovery.md#a-former-voter-returns"
                                .formatted(address));
            }
        }
        return Optional.empty();
    }

    /// Returns whether this node and the running voters are a majority of `voters`. The list of old
    /// voters is empty except during a voter change.
    private boolean hasMajority(List<RaftPeer> voters, Set<RaftPeer> running) {
        long available =
                voters.stream().filter(voter -> isSelf(voter) || running.contains(voter)).count();
        return voters.isEmpty() || 2 * available > voters.size();
    }

    /// A leader can have a majority of voters that this node does not know or cannot reach.
    private static void requireNoLeader(Map<RaftPeer, RaftState> running) {
        for (var voter : running.entrySet()) {
            if (voter.getValue().isLeader()) {
                throw new QuorumException.RecoveryRefused(
                        "node %d is still the leader of the quorum. A leader without a majority steps down within seconds, so run this again; if it remains the leader, start this node instead"
                                .formatted(RaftPeerIds.nodeId(voter.getKey().getId())));
            }
        }
    }

    private static void requireLongestLog(RaftLogPosition own, Map<RaftPeer, RaftState> running) {
        var best =
                running.entrySet().stream()
                        .max(Comparator.comparing(voter -> voter.getValue().last()))
                        .filter(voter -> !own.isAtLeast(voter.getValue().last()));
        if (best.isPresent()) {
            var last = best.get().getValue().last();
            throw new QuorumException.RecoveryRefused(
                    "node %d has newer metadata (term %d, offset %d) than this node (term %d, offset %d); stop that node and run this there"
                            .formatted(
                                    RaftPeerIds.nodeId(best.get().getKey().getId()),
                                    last.term(),
                                    last.index(),
                                    own.term(),
                                    own.index()));
        }
    }

    /// Carries out a plan of this instance. Durable on return. After a crash, the node either
    /// starts with its old files, or does not start until the recovery has been repeated.
    ///
    /// @param address the quorum address of this node
    /// @param backup the new subdirectory of the metadata directory that receives the old files
    /// @throws QuorumException.Io if a file cannot be written
    public void execute(Plan plan, Endpoint address, Path backup) {
        var staging = new RecoveryStaging(directory, afterStep);
        switch (plan) {
            case Plan.AlreadySoleVoter _ -> {}
            case Plan.Interrupted _ -> staging.complete(backup);
            case Plan.Recoverable recoverable -> {
                var old = directory.identity();
                var identity =
                        new DirectoryIdentity(old.clusterId(), old.nodeId(), UUID.randomUUID());
                staging.prepare(
                        identity,
                        RaftPeerIds.peer(identity.peerId(), address.host(), address.port()),
                        recoverable.logEnd().term() + SKIPPED_TERMS,
                        recoverable.isAfterRollback()
                                ? RecoveredImage.afterRollback(
                                        recoverable.image(), UUID.randomUUID())
                                : RecoveredImage.of(recoverable.image(), UUID.randomUUID()));
                staging.complete(backup);
            }
        }
    }

    /// Releases the lock. Idempotent.
    @Override
    public void close() {
        directory.close();
    }
}
