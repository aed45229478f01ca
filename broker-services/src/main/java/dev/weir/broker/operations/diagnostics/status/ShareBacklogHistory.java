// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.operations.diagnostics.status.core.LagThresholds;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.ShareProblem;
import dev.weir.broker.service.share.model.ShareGroupDetails;

import java.util.EnumSet;
import java.util.HashSet;
import java.util.Set;

/// Decides from periodic measurements of one share group's backlog whether the group lags, lacks
/// workers, or has been passed by retention. The group's own state cannot show this, because it
/// reads a partition only while it has work to deliver there. Not thread-safe.
final class ShareBacklogHistory {

    private static final long LEADER_WAIT_MS = 30_000;

    private final long createdMs;
    private final Set<ShareProblem> problems = EnumSet.noneOf(ShareProblem.class);
    private LagTrend trend = LagTrend.NONE;
    private long lastActiveMs;
    private long finished = -1;

    /// The sum of the end offsets when the group was last active; -1 if unknown.
    private long endsWhenActive = -1;

    private boolean hasHeardAllLeaders;
    private long removed;
    private long removalReportedUntilMs = Long.MIN_VALUE;

    ShareBacklogHistory(long nowMs) {
        createdMs = nowMs;
        lastActiveMs = nowMs;
    }

    /// Returns whether [#problems] covers all partitions. A leader that stays silent for 30 seconds
    /// is not awaited, because it has a finding of its own.
    boolean isMeasured(long nowMs) {
        return hasHeardAllLeaders || nowMs - createdMs >= LEADER_WAIT_MS;
    }

    Set<ShareProblem> problems() {
        return Set.copyOf(problems);
    }

    /// Adds a measurement. An incomplete one can show a problem, but not that one has ended.
    void update(ShareGroupDetails details, long nowMs, long wallMs) {
        var sums = new Sums(details, wallMs);
        boolean hasMembers = !details.group().members().isEmpty();
        if (hasMembers || (finished >= 0 && finished != sums.finished)) {
            lastActiveMs = nowMs;
            endsWhenActive = sums.isComplete ? sums.ends : -1;
            problems.remove(ShareProblem.WITHOUT_MEMBERS);
        }
        finished = sums.finished;
        hasHeardAllLeaders |= sums.hasAllEnds;
        if (sums.removed > removed) {
            removalReportedUntilMs = nowMs + ShareProblemTracker.REMOVAL_REPORTED_MS;
        }
        removed = sums.isComplete ? sums.removed : Math.max(removed, sums.removed);
        trend = trend.with(sums.toSample(wallMs), 0);

        long idleMs = nowMs - lastActiveMs;
        if (idleMs >= LagThresholds.ABANDONED_AFTER_MS) {
            problems.clear();
            return;
        }
        if (sums.isComplete) {
            problems.clear();
        }
        if (nowMs < removalReportedUntilMs) {
            problems.add(ShareProblem.REMOVED);
        }
        boolean mayGrow = trend.mayBeFallingBehind();
        if (idleMs >= LagThresholds.STOPPED_AFTER_MS) {
            if (sums.ends != endsWhenActive && LagThresholds.isReached(sums.lagMs, true)) {
                problems.add(ShareProblem.WITHOUT_MEMBERS);
            }
        } else if ((hasMembers || mayGrow) && LagThresholds.isReached(sums.lagMs, mayGrow)) {
            problems.add(ShareProblem.LAGGING);
        }
    }

    /// One measurement over all partitions. If there are members, only their topics count.
    private static final class Sums {
        long finished;
        long ends;
        long removed;
        long lag;
        long lagMs;
        int partitionsHash;
        boolean hasAllEnds = true;
        boolean isComplete = true;

        Sums(ShareGroupDetails details, long wallMs) {
            var members = details.group().members();
            var subscribed = new HashSet<String>();
            members.forEach(member -> subscribed.addAll(member.topics()));
            for (var partition : details.group().partitions()) {
                var totals = partition.totals();
                finished += totals.accepted() + totals.deadLettered();
                boolean isCounted = members.isEmpty() || subscribed.contains(partition.topic());
                var backlog = details.backlogs().get(partition.id());
                if (backlog == null) {
                    hasAllEnds &= partition.nextOffset() < 0;
                    isComplete &= hasAllEnds;
                    continue;
                }
                ends += backlog.endOffset();
                if (isCounted) {
                    partitionsHash = 31 * partitionsHash + partition.id().hashCode();
                    removed += Math.max(0, backlog.logStartOffset() - partition.nextOffset());
                    lag += backlog.lag();
                    lagMs = Math.max(lagMs, wallMs - backlog.oldestTimestampMs().orElse(wallMs));
                    isComplete &= backlog.lag() == 0 || backlog.oldestTimestampMs().isPresent();
                }
            }
        }

        LagTrend.Sample toSample(long wallMs) {
            return new LagTrend.Sample(
                    wallMs, lag, lagMs, finished, ends, partitionsHash, isComplete);
        }
    }
}
