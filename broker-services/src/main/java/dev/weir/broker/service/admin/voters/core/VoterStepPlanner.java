// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.voters.core;

import dev.weir.metadata.controller.core.CommittedVoters;
import dev.weir.metadata.record.QuorumVoter;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/// Plans how to get from the metadata quorum's current voters to a target set of voters, as a
/// sequence of Raft configuration changes.
///
/// Ratis, the Raft library, requires the voters that a change adds to be a minority of the
/// resulting quorum. The only exception is growing from one voter to two. Each step adds as many
/// voters as this rule allows. For example, a quorum of one voter grows to two, then three, then
/// five.
///
/// The quorum never shrinks before the last new voter has joined. A voter is identified by the id
/// of its metadata directory, so a node with a replaced disk counts as a new voter. The step that
/// adds such a node also removes its old identity, so that the node never has two votes.
public final class VoterStepPlanner {
    /// The result of planning.
    public sealed interface Plan {
        /// A safe sequence of changes.
        ///
        /// @param steps the voters after each change, sorted by node id; empty if nothing changes
        record Steps(List<List<QuorumVoter>> steps) implements Plan {}

        /// A step would leave the quorum without a live majority.
        ///
        /// @param voters the node ids of the voters after that step
        /// @param down those of them that are not live
        record NoMajority(List<Integer> voters, List<Integer> down) implements Plan {}
    }

    private final List<QuorumVoter> target;
    private final int leaderId;
    private final Set<UUID> down;

    private VoterStepPlanner(List<QuorumVoter> target, int leaderId, Set<UUID> down) {
        this.target = target;
        this.leaderId = leaderId;
        this.down = down;
    }

    /// Plans a change. Voters are identified by directory id, and new voters count as live.
    ///
    /// @param target not empty, with distinct node ids; its addresses replace the current ones
    /// @param leaderId the node id of the quorum leader, which is removed as late as possible
    public static Plan plan(CommittedVoters current, List<QuorumVoter> target, int leaderId) {
        var down =
                current.voters().stream()
                        .filter(voter -> !current.liveNodeIds().contains(voter.nodeId()))
                        .map(QuorumVoter::directoryId)
                        .collect(Collectors.toSet());
        return new VoterStepPlanner(target, leaderId, down).from(current.voters());
    }

    private Plan from(List<QuorumVoter> initial) {
        var steps = new ArrayList<List<QuorumVoter>>();
        var voters = initial.stream().map(voter -> withTargetAddress(voter, target)).toList();
        while (!Set.copyOf(voters).equals(Set.copyOf(target))) {
            voters =
                    next(voters).stream()
                            .sorted(Comparator.comparingInt(QuorumVoter::nodeId))
                            .toList();
            var downIds = nodeIds(voters.stream().filter(this::isDown).toList());
            if (2 * downIds.size() >= voters.size()) {
                return new Plan.NoMajority(nodeIds(voters), downIds);
            }
            steps.add(voters);
        }
        return new Plan.Steps(steps);
    }

    private List<QuorumVoter> next(List<QuorumVoter> voters) {
        var nodeIds = nodeIds(voters);
        var joining =
                target.stream()
                        .filter(voter -> !voters.contains(voter))
                        .sorted(Comparator.comparing(voter -> !nodeIds.contains(voter.nodeId())))
                        .toList();
        if (2 * joining.size() < target.size()) {
            return target;
        }
        int maxSize = Math.max(voters.size(), target.size());
        for (int count = joining.size(); count > 0; count--) {
            var next = swap(voters, joining.subList(0, count), maxSize);
            if (2 * count < next.size()) {
                return next;
            }
        }
        return swap(voters, joining.subList(0, 1), voters.size() + 1);
    }

    /// Adds voters in place of their nodes' previous directories, and removes voters that are not
    /// in the target until at most `maxSize` remain.
    private List<QuorumVoter> swap(List<QuorumVoter> voters, List<QuorumVoter> added, int maxSize) {
        var addedIds = nodeIds(added);
        var next = new ArrayList<>(voters);
        next.removeIf(voter -> addedIds.contains(voter.nodeId()));
        next.addAll(added);
        var removed =
                next.stream()
                        .filter(voter -> !target.contains(voter))
                        .sorted(
                                Comparator.<QuorumVoter, Boolean>comparing(voter -> !isDown(voter))
                                        .thenComparing(voter -> voter.nodeId() == leaderId))
                        .limit(Math.max(0, next.size() - maxSize))
                        .toList();
        next.removeAll(removed);
        return next;
    }

    private boolean isDown(QuorumVoter voter) {
        return down.contains(voter.directoryId());
    }

    /// Returns `voter` with the address that it has in `target`, or unchanged if it is not there.
    public static QuorumVoter withTargetAddress(QuorumVoter voter, List<QuorumVoter> target) {
        return target.stream()
                .filter(other -> other.directoryId().equals(voter.directoryId()))
                .findFirst()
                .orElse(voter);
    }

    /// Returns the node ids of `voters`, in the same order.
    public static List<Integer> nodeIds(List<QuorumVoter> voters) {
        return voters.stream().map(QuorumVoter::nodeId).toList();
    }
}
