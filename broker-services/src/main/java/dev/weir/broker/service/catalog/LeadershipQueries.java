// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;

/// Decides when a partition leader can be sure that it had not been replaced at the time a request
/// arrived. For that, its metadata must include the election of every leader that had served
/// clients by then. This class tracks the queries that a [LeadershipConfirmer] sends to establish
/// this.
///
/// A query goes to a node or to the controller. It succeeds when the local metadata has become as
/// new as the metadata of the query's target. A query counts only for requests that arrived before
/// it started. Successful queries to either of these sets are sufficient:
///
/// - **All replicas of the partition.** The first successor of the leader is one of them, and
///   applies its own election to its metadata before it serves anything. This needs no controller.
/// - **The controller and a majority of the voters in its term**, as in Raft's ReadIndex. The
///   voters confirm that no later controller existed, so the queried controller knew of every
///   election.
///
/// Each target has at most one query in flight, which all requests share. Timestamps are used only
/// to order events, never to measure durations. Not thread-safe.
final class LeadershipQueries {

    /// The target that stands for the active controller. All others are node ids.
    static final int CONTROLLER = -1;

    /// The result of the queries for one request.
    enum Verdict {
        /// The local metadata is new enough.
        CURRENT,
        /// Further results are needed.
        PENDING,
        /// All queries have ended, and too few have succeeded.
        UNKNOWN
    }

    /// @param term the target's Raft term; empty if the query failed
    private record Result(long startedNs, OptionalLong term) {}

    private final Map<Integer, Long> inFlightSinceNs = new HashMap<>();
    private final Map<Integer, Result> latest = new HashMap<>();

    /// Returns the verdict for a request that arrived at `receivedNs`.
    Verdict verdict(long receivedNs, List<Integer> replicas, List<Integer> voters) {
        if (replicas.stream().allMatch(node -> term(node, receivedNs).isPresent())) {
            return Verdict.CURRENT;
        }
        var term = term(CONTROLLER, receivedNs);
        long agreeing = voters.stream().filter(node -> term(node, receivedNs).equals(term)).count();
        if (term.isPresent() && agreeing > voters.size() / 2) {
            return Verdict.CURRENT;
        }
        return missing(receivedNs, replicas, voters).isEmpty() ? Verdict.UNKNOWN : Verdict.PENDING;
    }

    /// Returns the targets to query now for a pending request. The caller must report each
    /// [result][#onResult], and then check its pending requests again.
    List<Integer> start(long receivedNs, List<Integer> replicas, List<Integer> voters, long nowNs) {
        var started = new ArrayList<Integer>();
        for (int target : missing(receivedNs, replicas, voters)) {
            if (inFlightSinceNs.putIfAbsent(target, nowNs) == null) {
                started.add(target);
            }
        }
        return started;
    }

    /// Records the end of a query.
    ///
    /// @param term the target's Raft term; empty if the query failed
    void onResult(int target, OptionalLong term) {
        long startedNs = Objects.requireNonNull(inFlightSinceNs.remove(target));
        latest.put(target, new Result(startedNs, term));
    }

    private List<Integer> missing(long receivedNs, List<Integer> replicas, List<Integer> voters) {
        var targets = new ArrayList<>(replicas);
        targets.addAll(voters);
        targets.add(CONTROLLER);
        targets.removeIf(target -> hasResult(target, receivedNs));
        return targets;
    }

    private boolean hasResult(int target, long receivedNs) {
        var result = latest.get(target);
        return result != null && result.startedNs() - receivedNs > 0;
    }

    private OptionalLong term(int target, long receivedNs) {
        return hasResult(target, receivedNs)
                ? Objects.requireNonNull(latest.get(target)).term()
                : OptionalLong.empty();
    }
}
