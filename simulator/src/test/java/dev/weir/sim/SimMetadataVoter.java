// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.log.MetadataLog;
import dev.weir.metadata.log.ProposalOutcome;
import dev.weir.metadata.record.MetadataBatch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/// One node's voter in the [SimMetadataQuorum]. Its log survives restarts; its image and its
/// controller belong to the current process.
final class SimMetadataVoter implements MetadataLog {

    private final SimulationEngine engine;
    private final ClusterSimulationPlan plan;
    private final SimMetadataQuorum quorum;
    private final ClusterCounters counters;
    private final ClusterInvariantChecker checker;
    private final SimNode node;
    private final List<SimMetadataQuorum.Entry> tail = new ArrayList<>();
    private final Map<SimMetadataQuorum.Proposal, CompletableFuture<ProposalOutcome>> waiting =
            new LinkedHashMap<>();
    private Consumer<ClusterImage> onImage = _ -> {};
    private @Nullable SimControllerDriver controller;
    private SimMetadataQuorum.@Nullable Proposal lastProposal;
    private ClusterImage image = ClusterImage.EMPTY;
    private long applied;
    private long leadTerm;
    private boolean isReady;
    private long submittedAtMs;

    SimMetadataVoter(SimNode node, ClusterSimulation simulation) {
        this.node = node;
        this.engine = simulation.engine();
        this.plan = simulation.plan();
        this.quorum = simulation.quorum();
        this.counters = simulation.counters();
        this.checker = simulation.checker();
    }

    int nodeId() {
        return node.id();
    }

    SimulationEngine.Process process() {
        return node;
    }

    boolean isUp() {
        return node.runId() > 0;
    }

    boolean isRunning() {
        return isUp() && node.pausedUntilMs() <= engine.nowMs();
    }

    long leadTerm() {
        return leadTerm;
    }

    List<SimMetadataQuorum.Entry> tail() {
        return tail;
    }

    long applied() {
        return applied;
    }

    ClusterImage image() {
        return image;
    }

    @Nullable SimControllerDriver controller() {
        return controller;
    }

    /// Starts a new process from a random recent snapshot, and replays the rest of the log.
    ///
    /// @param imageListener receives each image of this process
    void start(SimControllerDriver newController, Consumer<ClusterImage> imageListener) {
        controller = newController;
        onImage = imageListener;
        applied = applied - engine.nextInt(Math.toIntExact(Math.min(applied, 40)) + 1);
        image = quorum.imageAfter(applied);
        submittedAtMs = 0;
        lastProposal = null;
        onImage.accept(image);
        quorum.catchUp(this);
    }

    /// Clears the state of a process that has died. The log is kept.
    void stop() {
        leadTerm = 0;
        isReady = false;
        waiting.clear();
        controller = null;
        onImage = _ -> {};
    }

    void lead(long term) {
        if (leadTerm > 0) {
            depose();
        }
        leadTerm = term;
        isReady = false;
    }

    void depose() {
        leadTerm = 0;
        isReady = false;
        for (var proposal : List.copyOf(waiting.keySet())) {
            if (proposal.isSubmitted) {
                completeAsUnknown(proposal, "not the leader");
            }
        }
        if (controller != null) {
            controller.onLeadershipLost();
        }
    }

    /// Applies the committed entries up to `endIndex` (inclusive), each once per process.
    void apply(long endIndex) {
        while (applied < endIndex) {
            apply(quorum.entry(applied + 1));
        }
    }

    private void apply(SimMetadataQuorum.Entry entry) {
        applied = entry.index();
        var proposal = entry.proposal();
        if (proposal == null) {
            if (entry.term() == leadTerm && !isReady && controller != null) {
                isReady = true;
                controller.onLeaderReady(leadTerm, image);
            }
            return;
        }
        var result = image.apply(proposal.batch, entry.term(), entry.index());
        if (result instanceof ApplyResult.Applied(var next, _)) {
            image = next;
            onImage.accept(next);
        }
        if (!image.equals(quorum.imageAfter(entry.index()))) {
            checker.fail(
                    "R",
                    "the image of node "
                            + nodeId()
                            + " differs from the reference image after index "
                            + entry.index());
        }
        if (controller != null) {
            controller.onApplied(entry.term(), entry.index(), proposal.batch, result);
        }
        var outcome = waiting.remove(proposal);
        if (outcome != null) {
            outcome.complete(
                    result instanceof ApplyResult.Applied
                            ? new ProposalOutcome.Applied(entry.index())
                            : new ProposalOutcome.Skipped(entry.index()));
        }
    }

    @Override
    public CompletionStage<ProposalOutcome> propose(byte[] bytes) {
        var batch = MetadataBatchCodec.decode(bytes);
        var proposal =
                new SimMetadataQuorum.Proposal(this, node.runId(), bytes, batch, previousOf(batch));
        lastProposal = proposal;
        var outcome = new CompletableFuture<ProposalOutcome>();
        waiting.put(proposal, outcome);
        var isFaulty = node.simulation().net().isFaulty() && engine.chance(plan.lostProposal());
        long delayMs = isFaulty ? engine.nextInt(150) : 0;
        submittedAtMs = Math.max(submittedAtMs, engine.nowMs() + delayMs);
        var isRejected = isFaulty && engine.nextInt(3) == 0;
        engine.scheduleOn(
                node,
                submittedAtMs - engine.nowMs(),
                "submit",
                () -> submit(proposal, isRejected, isFaulty));
        return outcome;
    }

    private SimMetadataQuorum.@Nullable Proposal previousOf(MetadataBatch batch) {
        var last = lastProposal;
        return last != null && last.batch.activationId() == batch.activationId() ? last : null;
    }

    private void submit(SimMetadataQuorum.Proposal proposal, boolean isRejected, boolean isFaulty) {
        proposal.isSubmitted = true;
        if (isRejected || !quorum.append(proposal)) {
            completeAsUnknown(proposal, "rejected");
        } else if (isFaulty && engine.nextInt(2) == 0) {
            engine.scheduleOn(
                    node,
                    engine.nextInt(60),
                    "proposal timeout",
                    () -> completeAsUnknown(proposal, "timed out"));
        }
    }

    private void completeAsUnknown(SimMetadataQuorum.Proposal proposal, String reason) {
        var outcome = waiting.remove(proposal);
        if (outcome != null) {
            counters.unknownProposals++;
            outcome.complete(new ProposalOutcome.Unknown(reason));
        }
    }

    @Override
    public OptionalInt leaderHint() {
        if (leadTerm > 0) {
            return OptionalInt.of(nodeId());
        }
        var leader = quorum.leader();
        var isKnown =
                leader != null
                        && node.simulation().net().isOpen(nodeId(), leader.nodeId())
                        && engine.nextInt(4) > 0;
        return isKnown ? OptionalInt.of(leader.nodeId()) : OptionalInt.empty();
    }
}
