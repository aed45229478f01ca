// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Followers that the controller did not take into the ISR.
///
/// The controller may know more of them than the leader's image says; or less, if it is one that
/// does not know yet that another was elected. A follower that it refused is proposed again with
/// its next session, when an image says something else of the replicas' nodes, or after a time that
/// doubles from [#MIN_RETRY_MS] to [#MAX_RETRY_MS]: each refusal costs a change of the partition,
/// which an idle partition would otherwise go through for ever.
///
/// Owned by the leader's side; not thread-safe. Bounded by the number of replicas.
final class IsrExpansionBackoff {

    static final long MIN_RETRY_MS = 1_000;

    /// What the controller knew may change without an image that tells of it.
    static final long MAX_RETRY_MS = 30_000;

    private final ReplicaContext context;

    /// Whom the last proposal would add, and on which image of the replicas.
    private SortedMap<Integer, ReplicationSessionId> proposed = new TreeMap<>();

    private int proposedAtChange;

    /// Whom the controller refused alone.
    private final TreeMap<Integer, ReplicationSessionId> rejected = new TreeMap<>();

    /// Several were refused together: nobody knows for whom, so they are proposed one by one.
    private boolean proposeIndividually;

    private int rejectedAtChange;
    private long retryAtMs;
    private long retryMs = MIN_RETRY_MS;

    IsrExpansionBackoff(ReplicaContext context) {
        this.context = context;
    }

    /// @param joinable sessions that may join, by node
    /// @return those of them that are worth a proposal
    SortedMap<Integer, ReplicationSessionId> filterEligible(
            SortedMap<Integer, ReplicationSessionId> joinable) {
        var hasImageChanged = rejectedAtChange != context.committed().replicaChanges();
        if (hasImageChanged) {
            retryMs = MIN_RETRY_MS;
        }
        if (hasImageChanged || context.nowMs() >= retryAtMs) {
            rejected.clear();
            proposeIndividually = false;
        }
        if (rejected.isEmpty() && !proposeIndividually) {
            return joinable;
        }
        var rest = new TreeMap<>(joinable);
        rest.entrySet().removeAll(rejected.entrySet());
        return proposeIndividually && rest.size() > 1
                ? new TreeMap<>(Map.ofEntries(rest.firstEntry()))
                : rest;
    }

    /// A proposal goes out that would add these.
    void onProposed(SortedMap<Integer, ReplicationSessionId> joining) {
        proposed = joining;
        proposedAtChange = context.committed().replicaChanges();
    }

    /// It was refused for one of its members.
    void onRejected() {
        // An image that came since may say already what the controller knew.
        if (!proposed.isEmpty() && proposedAtChange == context.committed().replicaChanges()) {
            if (proposed.size() == 1) {
                rejected.putAll(proposed);
            }
            proposeIndividually = true;
            rejectedAtChange = proposedAtChange;
            retryAtMs = context.nowMs() + retryMs;
            retryMs = Math.min(2 * retryMs, MAX_RETRY_MS);
        }
        proposed = new TreeMap<>();
    }

    /// Whether somebody is to be proposed again when time has passed.
    boolean wantsTicks() {
        return proposeIndividually;
    }
}
