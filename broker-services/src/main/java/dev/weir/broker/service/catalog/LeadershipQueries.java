// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;

/// Decides whether a partition leader's metadata is recent enough to confirm that it was still the
/// leader when a client request arrived. With stale metadata, a leader may not know that it has
/// been replaced.
///
/// To find out, a [LeadershipConfirmer] asks other nodes and the controller how recent their
/// metadata is. This class tracks those queries. A query succeeds once the local metadata has
/// caught up with that of the queried node. Only queries that started after the client request
/// arrived count for that request. The local metadata is recent enough after successful queries to
/// either of these sets:
///
/// - **All replicas of the partition.** The next leader must be one of them, and it serves clients
///   only after its own metadata shows its election. This works without a controller.
/// - **The controller, and a majority of the voters, all in the same Raft term**, as in Raft's
///   ReadIndex. The voters confirm that the controller had not been replaced, so it knew of every
///   election.
///
/// At most one query is in flight to each node and to the controller, and waiting requests share
/// it. Timestamps are used only to order events, never to measure durations. Not thread-safe.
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
    ///
    /// @param replicas empty if only the controller and the voters can confirm the request
    Verdict verdict(long receivedNs, List<Integer> replicas, List<Integer> voters) {
        if (!replicas.isEmpty()
                && replicas.stream().allMatch(node -> term(node, receivedNs).isPresent())) {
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
