// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import dev.weir.replica.core.replication.ReplicationSessionId;

import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/// Delays proposing a follower for the ISR again after the controller has rejected it as
/// ineligible.
///
/// The controller's view of the follower may be newer than the leader's metadata, or older if the
/// controller has been replaced without noticing. A rejected follower is proposed again when it
/// opens a new session, when the replicas' registrations change, or after a backoff that doubles
/// from [#MIN_RETRY_MS] to [#MAX_RETRY_MS]. The backoff is needed because each rejection costs a
/// partition change, which an idle partition would otherwise repeat forever.
///
/// Not thread-safe: owned by [LeaderState]. Holds at most one entry per replica.
final class IsrExpansionBackoff {

    static final long MIN_RETRY_MS = 1_000;

    /// The maximum backoff. Retries never stop, because the controller's view may change without a
    /// new metadata image.
    static final long MAX_RETRY_MS = 30_000;

    private final ReplicaContext context;

    /// The followers that the last proposal would add. `proposedAtChange` is the replica change
    /// count at that time.
    private SortedMap<Integer, ReplicationSessionId> proposed = new TreeMap<>();

    private int proposedAtChange;

    /// The followers that the controller rejected in a proposal that added no other follower.
    private final TreeMap<Integer, ReplicationSessionId> rejected = new TreeMap<>();

    /// Whether followers are proposed one at a time, because a rejection does not identify the
    /// ineligible one.
    private boolean proposeIndividually;

    private int rejectedAtChange;
    private long retryAtMs;
    private long retryMs = MIN_RETRY_MS;

    IsrExpansionBackoff(ReplicaContext context) {
        this.context = context;
    }

    /// Returns the followers that should be proposed now.
    ///
    /// @param joinable the sessions of the followers that qualify for the ISR, by node id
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

    /// Records the followers that a new proposal would add.
    void onProposed(SortedMap<Integer, ReplicationSessionId> joining) {
        proposed = joining;
        proposedAtChange = context.committed().replicaChanges();
    }

    /// Records that the last proposal was rejected because of an ineligible member.
    void onRejected() {
        // If the replicas have changed since the proposal, the new metadata may already reflect the
        // cause of the rejection.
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

    /// Returns whether a backoff is running.
    boolean wantsTicks() {
        return proposeIndividually;
    }
}
