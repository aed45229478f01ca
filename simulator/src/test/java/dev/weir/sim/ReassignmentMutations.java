// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static dev.weir.sim.Mutation.inController;
import static dev.weir.sim.Mutation.inReplica;

import java.util.List;

/// Lists deliberate bugs that are injected into the code for partition reassignment and node
/// decommissioning, to check that the simulation detects them. Each rule of the design (ADR 0030)
/// is broken by at least one bug.
///
/// The code that deletes replica files after a restart is not covered, because the simulation
/// replaces that code with [SimNodeStorage].
///
/// Three more rules are left to `ReassignmentTest`. A simulated cluster has too few partitions to
/// reach the limit on those that a node receives at a time. The simulated controller does not wait
/// for the verification of a replica that becomes the only one. The rules for full or corrupt
/// target replicas have no mutations either.
final class ReassignmentMutations {

    private static final String SCHEDULER = "ReassignmentScheduler";
    private static final String STAGE = "ReassignmentStage";
    private static final String TRANSITIONS = "PartitionTransitions";
    private static final String APPLIER =
            "broker-services/src/main/java/dev/weir/broker/foundation/metadata/ReplicaAssignmentApplier.java";

    /// The mutations that are detected within a few seeds.
    static final List<Mutation> QUICK =
            List.of(
                    inController(
                                    "the controller derives the minimum ISR from the number of"
                                            + " replicas",
                                    "K1",
                                    "DecisionContext",
                                    "topicId, partition.replicationFactor()",
                                    "topicId, partition.replicas().size()")
                            .withLikelySeed(4),
                    new Mutation(
                                    "a leader derives the minimum ISR from the number of replicas",
                                    "K1",
                                    APPLIER,
                                    "id.topicId(), state.replicationFactor()),",
                                    "id.topicId(), state.replicas().size()),")
                            .withLikelySeed(14),
                    inController(
                            "an added replica becomes the preferred leader at once",
                            "K2",
                            TRANSITIONS,
                            "replicas.add(nodeId); directories.add(directoryId);",
                            "replicas.addFirst(nodeId); directories.addFirst(directoryId);"),
                    inController(
                                    "the balancer moves the leader of a partition that is being"
                                            + " reassigned",
                                    "K2",
                                    "PreferredLeaderBalancer",
                                    "&& !state.isReassigning()",
                                    "")
                            .withLikelySeed(6),
                    inController(
                            "completes before the new replicas are in sync",
                            "K3",
                            STAGE,
                            "if (!behind.isEmpty()) {",
                            "if (behind.size() == available.size() && !behind.isEmpty()) {"),
                    inController(
                                    "completes below min.insync.replicas",
                                    "K3",
                                    STAGE,
                                    "return Math.max(minInsync,",
                                    "return Math.max(1,")
                            .withLikelySeed(10),
                    inController(
                            "gives up an in-sync replica for one that is down",
                            "K3",
                            STAGE,
                            "Math.min(originalInSync, targetSize)",
                            "1"),
                    inController(
                            "a removed replica stays in the ISR",
                            "BROKEN",
                            TRANSITIONS,
                            ".isr(kept.stream().filter(before.isr()::contains).toList())",
                            ""),
                    inController(
                            "a removed replica stays in the ELR",
                            "BROKEN",
                            TRANSITIONS,
                            ".elr(kept.stream().filter(before.elr()::contains).toList())",
                            ""),
                    inController(
                                    "a removed replica stays among the recovering replicas",
                                    "BROKEN",
                                    TRANSITIONS,
                                    ".recovering(kept.stream().filter(before.recovering()::contains).toList())",
                                    "")
                            .withLikelySeed(48),
                    inController(
                            "a removed leader has no successor",
                            "K4",
                            SCHEDULER,
                            "OptionalInt.of(PartitionLeaderElector.bestCandidate(id, candidates,"
                                    + " context))",
                            "OptionalInt.empty()"),
                    inController(
                                    "accepts a proposed ISR with a removed replica",
                                    "T Q S BROKEN",
                                    "AlterPartitionDecider",
                                    "if (rejection.isPresent()) {",
                                    """
                                    var now = request.state(context);
                                    var proposed = command.isr().stream().map(IsrMember::nodeId).toList();
                                    if (now.isLedBy(command.leaderId()) && !now.replicas().containsAll(proposed)) {
                                        var stale = PartitionTransitions.asSingleChange(now, PartitionTransitions.withIsr(now, proposed, 1));
                                        return ControllerDecision.accept(
                                                List.of(PartitionChanged.to(command.partition().topicId(), command.partition().partition(), stale)),
                                                new CommandResult.PartitionUpdated(stale));
                                    }
                                    if (rejection.isPresent()) {\
                                    """)
                            .withLikelySeed(12),
                    inReplica(
                                    "the maximal ISR drops a replica before its removal",
                                    "Q",
                                    "LeaderState",
                                    "advance(endsOf(proposals.maximalIsr()),",
                                    """
                                    advance(endsOf(proposals.maximalIsr().stream()
                                            .filter(node -> node == context.nodeId()
                                                    || committed.isr().size() <= 3
                                                    || node != (int) committed.replicaIds().getFirst())
                                            .toList()),\
                                    """)
                            .withLikelySeed(4),
                    inController(
                                    "cancels without a live original replica in the ISR",
                                    "K5",
                                    "ReassignmentValidator",
                                    "return addedMayHaveRecords && !hasLiveOriginal",
                                    "return addedMayHaveRecords && original.isEmpty()")
                            .withLikelySeed(4),
                    inController(
                                    "a cancel drops added replicas that have all committed records",
                                    "K3 BROKEN",
                                    SCHEDULER,
                                    ".filter(node -> !mayHaveCommittedRecords(state, node))",
                                    ".filter(node -> !state.isLedBy(node))")
                            .withLikelySeed(7),
                    inController(
                                    "removing a replica does not raise the leader epoch",
                                    "Q T A1",
                                    SCHEDULER,
                                    "return removesReplicas &&",
                                    "return removesReplicas && state.replicas().isEmpty() &&")
                            .withLikelySeed(52),
                    inController(
                                    "decommissions a node that still has replicas",
                                    "K6",
                                    "MembershipDecider",
                                    "rejectIfAssigned(nodeId, image)",
                                    "rejectIfAssigned(-1, image)")
                            .withLikelySeed(9),
                    new Mutation(
                                    "a node keeps a replica that was removed",
                                    "K7",
                                    APPLIER,
                                    "assigned.addAll(removed);",
                                    "")
                            .withLikelySeed(1));

    private ReassignmentMutations() {}
}
