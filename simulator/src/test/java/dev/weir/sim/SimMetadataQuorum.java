// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;

/// Models the Raft metadata log with the weakest behavior that the `MetadataLog` interface allows.
///
/// There is one committed order. Leaders may be unaware that they were deposed, a new leader may
/// commit or discard uncommitted entries, proposals may be rejected, delayed or left with an
/// unknown outcome, and voters apply entries late.
///
/// The *reference image* is the result of applying the committed entries. Every voter must arrive
/// at the same image.
final class SimMetadataQuorum {

    private static final long TICK_MS = 40;

    /// One entry of the log.
    ///
    /// @param index the index, starting at 1, or 0 while the entry is uncommitted
    /// @param proposal the contents, or `null` for the entry with which a leader starts its term
    record Entry(long index, long term, @Nullable Proposal proposal) {}

    /// A batch that a controller has proposed. `previous` is the preceding proposal of the same
    /// activation.
    static final class Proposal {
        final SimMetadataVoter author;
        final long authorRunId;
        final byte[] bytes;
        final MetadataBatch batch;
        final @Nullable Proposal previous;
        boolean isSubmitted;

        Proposal(
                SimMetadataVoter author,
                long authorRunId,
                byte[] bytes,
                MetadataBatch batch,
                @Nullable Proposal previous) {
            this.author = author;
            this.authorRunId = authorRunId;
            this.bytes = bytes;
            this.batch = batch;
            this.previous = previous;
        }
    }

    private final SimulationEngine engine;
    private final SimNetwork net;
    private final ClusterSimulationPlan plan;
    private final ClusterCounters counters;
    private final ClusterInvariantChecker checker;
    private final List<SimMetadataVoter> voters = new ArrayList<>();
    private final List<Entry> committed = new ArrayList<>();
    private final List<ClusterImage> images = new ArrayList<>();
    private BiConsumer<ClusterImage, ApplyResult.Applied> onCommitted = (_, _) -> {};
    private @Nullable Proposal lastApplied;
    private long lastTerm;
    private long maxTerm;
    private long lastHealthyMs;

    SimMetadataQuorum(
            SimulationEngine engine,
            SimNetwork net,
            ClusterSimulationPlan plan,
            ClusterCounters counters,
            ClusterInvariantChecker checker) {
        this.engine = engine;
        this.net = net;
        this.plan = plan;
        this.counters = counters;
        this.checker = checker;
        images.add(ClusterImage.EMPTY);
    }

    void add(SimMetadataVoter voter) {
        voters.add(voter);
    }

    /// Adds a listener that receives each batch as it is committed, with the preceding image.
    void onCommitted(BiConsumer<ClusterImage, ApplyResult.Applied> listener) {
        onCommitted = onCommitted.andThen(listener);
    }

    void start() {
        engine.schedule(0, "quorum", this::tick);
    }

    /// Returns the image that results from all committed entries.
    ClusterImage reference() {
        return images.getLast();
    }

    /// Returns the image after the entry at `index`.
    ClusterImage imageAfter(long index) {
        return images.get(Math.toIntExact(index));
    }

    long committedIndex() {
        return committed.size();
    }

    Entry entry(long index) {
        return committed.get(Math.toIntExact(index - 1));
    }

    /// Returns the leader of the highest term, or `null` if it has stepped down, is paused or is
    /// down.
    @Nullable SimMetadataVoter leader() {
        for (var voter : voters) {
            if (voter.leadTerm() == maxTerm && maxTerm > 0 && voter.isRunning()) {
                return voter;
            }
        }
        return null;
    }

    private void tick() {
        engine.schedule(TICK_MS, "quorum", this::tick);
        var leader = leader();
        if (leader != null && hasMajority(leader)) {
            lastHealthyMs = engine.nowMs();
            return;
        }
        for (var voter : voters) {
            if (voter.leadTerm() > 0 && voter.isRunning() && !hasMajority(voter)) {
                deposeSoon(voter, 300 + engine.nextInt(900));
            }
        }
        if (engine.nowMs() - lastHealthyMs > 200 + engine.nextInt(400)) {
            elect();
        }
    }

    /// Elects another voter, if one can reach a majority. The current leader learns of it later.
    void elect() {
        var candidates = new ArrayList<SimMetadataVoter>();
        for (var voter : voters) {
            var leadsAlready = maxTerm > 0 && voter.leadTerm() == maxTerm;
            if (voter.isRunning() && !leadsAlready && hasMajority(voter)) {
                candidates.add(voter);
            }
        }
        if (candidates.isEmpty()) {
            return;
        }
        var next = candidates.get(engine.nextInt(candidates.size()));
        inheritUncommitted(next);
        maxTerm++;
        counters.quorumLeaders++;
        engine.trace("quorum: node " + next.nodeId() + " leads term " + maxTerm);
        for (var voter : voters) {
            if (voter != next && voter.leadTerm() > 0) {
                deposeSoon(
                        voter,
                        engine.nextInt(net.isOpen(next.nodeId(), voter.nodeId()) ? 200 : 1_200));
            }
        }
        lastHealthyMs = engine.nowMs();
        next.lead(maxTerm);
        var begin = new Entry(0, maxTerm, null);
        next.tail().add(begin);
        commitSoon(next, begin);
    }

    /// Chooses the new leader's uncommitted entries: its own, or a prefix of another voter's.
    private void inheritUncommitted(SimMetadataVoter next) {
        var others = new ArrayList<SimMetadataVoter>();
        for (var voter : voters) {
            if (voter != next && !voter.tail().isEmpty()) {
                others.add(voter);
            }
        }
        if (others.isEmpty() || (!next.tail().isEmpty() && engine.nextInt(2) == 0)) {
            return;
        }
        var from = others.get(engine.nextInt(others.size())).tail();
        var count = engine.nextInt(from.size() + 1);
        var kept = new ArrayList<>(from.subList(0, count));
        next.tail().clear();
        next.tail().addAll(kept);
    }

    private void deposeSoon(SimMetadataVoter voter, long delayMs) {
        var term = voter.leadTerm();
        engine.scheduleOn(
                voter.process(),
                delayMs,
                "depose",
                () -> {
                    if (voter.leadTerm() == term && (term < maxTerm || !hasMajority(voter))) {
                        voter.depose();
                    }
                });
    }

    boolean hasMajority(SimMetadataVoter voter) {
        int reached = 0;
        for (var other : voters) {
            if (other == voter
                    || (other.isRunning() && net.isOpen(voter.nodeId(), other.nodeId()))) {
                reached++;
            }
        }
        return reached * 2 > voters.size();
    }

    /// Appends a proposal to the log of the voter that proposed it.
    ///
    /// @return whether it was appended, which does not imply that it will be committed
    boolean append(Proposal proposal) {
        var author = proposal.author;
        if (author.leadTerm() == 0) {
            return false;
        }
        if (author.leadTerm() < lastTerm) {
            // A later leader has committed, so this entry is lost, but its author is unaware of
            // that.
            return true;
        }
        var entry = new Entry(0, author.leadTerm(), proposal);
        author.tail().add(entry);
        commitSoon(author, entry);
        return true;
    }

    private void commitSoon(SimMetadataVoter voter, Entry entry) {
        var delayMs = 1 + engine.nextInt(plan.commitMs());
        engine.scheduleOn(voter.process(), delayMs, "commit", () -> commit(voter, entry));
    }

    private void commit(SimMetadataVoter voter, Entry entry) {
        if (voter.leadTerm() != entry.term() || voter.leadTerm() != maxTerm) {
            return;
        }
        var count = voter.tail().indexOf(entry) + 1;
        if (count == 0) {
            return;
        }
        if (!hasMajority(voter)) {
            engine.scheduleOn(voter.process(), 30, "commit", () -> commit(voter, entry));
            return;
        }
        for (int i = 0; i < count; i++) {
            var next = voter.tail().get(i);
            var placed = new Entry(committed.size() + 1, next.term(), next.proposal());
            committed.add(placed);
            applyAndCheck(placed);
        }
        voter.tail().subList(0, count).clear();
        for (var other : voters) {
            if (other != voter) {
                other.tail().clear();
            }
            scheduleApply(other, voter);
        }
    }

    /// Applies an entry to the reference image, and checks that this is the image from which its
    /// batch was computed.
    private void applyAndCheck(Entry entry) {
        var proposal = entry.proposal();
        var image = images.getLast();
        if (entry.term() < lastTerm) {
            checker.fail("R", "term " + entry.term() + " committed after term " + lastTerm);
        }
        lastTerm = entry.term();
        if (proposal == null) {
            images.add(image);
            return;
        }
        switch (image.apply(proposal.batch, entry.term(), entry.index())) {
            case ApplyResult.Skipped _ -> {
                counters.skipped++;
                images.add(image);
            }
            case ApplyResult.Applied applied -> {
                if (!proposal.batch.isActivation() && !follows(proposal)) {
                    checker.fail(
                            "R",
                            "batch "
                                    + proposal.batch.activationId()
                                    + "/"
                                    + proposal.batch.seq()
                                    + " was applied to an image other than the one from which it"
                                    + " was computed");
                }
                lastApplied = proposal;
                images.add(applied.image());
                onCommitted.accept(image, applied);
            }
        }
    }

    /// Returns whether a proposal directly follows its predecessor. An activation that was
    /// abandoned and proposed again with the same ID counts as the same one.
    private boolean follows(Proposal proposal) {
        var previous = proposal.previous;
        var last = lastApplied;
        var isSameActivation =
                previous != null
                        && last != null
                        && previous.batch.isActivation()
                        && last.batch.isActivation()
                        && previous.author == last.author
                        && previous.batch.activationId() == last.batch.activationId();
        return isSameActivation || previous == last;
    }

    /// Schedules a voter to apply all committed entries after a random delay.
    void scheduleApply(SimMetadataVoter voter, SimMetadataVoter leader) {
        if (!voter.isUp()) {
            return;
        }
        var lag = voter == leader ? engine.nextInt(3) : 1 + engine.nextInt(plan.applyLagMs());
        applyLater(voter, leader, committed.size(), lag);
    }

    private void applyLater(
            SimMetadataVoter voter, SimMetadataVoter leader, long endIndex, long delayMs) {
        engine.scheduleOn(
                voter.process(),
                delayMs,
                "apply",
                () -> {
                    if (voter.applied() >= endIndex) {
                        return;
                    }
                    if (voter == leader || net.isOpen(voter.nodeId(), leader.nodeId())) {
                        voter.apply(endIndex);
                    } else {
                        var now = leader();
                        applyLater(voter, now == null ? leader : now, committed.size(), 60);
                    }
                });
    }

    /// Schedules a restarted voter to catch up from the current leader.
    void catchUp(SimMetadataVoter voter) {
        var now = leader();
        applyLater(voter, now == null ? voters.getFirst() : now, committed.size(), 5);
    }
}
