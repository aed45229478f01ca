// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle.core;

import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent.IsrProposed;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Tracks a broker's in-flight requests to the controller. A request without a response expires
/// shortly after its timeout and is treated as having an unknown outcome, so nothing waits forever.
///
/// The callers bound the number of requests.
final class PendingControllerCalls {

    /// The extra time allowed for delivering a response that was sent just before the timeout.
    private static final long GRACE_MS = 1_000;

    /// The purpose of a request, which determines how its response is handled.
    sealed interface Purpose {

        /// A query for the number of the registration to replace.
        record RegistrationQuery() implements Purpose {}

        /// The broker's registration.
        record Registration() implements Purpose {}

        /// A report of the log ends of recovering replicas.
        record LogEndReport() implements Purpose {}

        /// A report of faulty replicas.
        record FaultReport() implements Purpose {}

        /// A report of a failed directory.
        record DirectoryFailure(UUID directoryId) implements Purpose {}

        /// A leader's ISR change proposal.
        record IsrProposal(IsrProposed proposal) implements Purpose {}

        /// A replica's report, whose result appears in a later metadata image.
        record PartitionReport() implements Purpose {}

        /// A controlled shutdown request.
        record Shutdown() implements Purpose {}
    }

    private record PendingCall(long deadlineMs, Purpose purpose) {}

    private final TreeMap<Long, PendingCall> pending = new TreeMap<>();
    private final long timeoutMs;
    private long lastId;

    PendingControllerCalls(long timeoutMs) {
        this.timeoutMs = timeoutMs;
    }

    /// Starts tracking a request and returns the effect that sends it.
    LifecycleEffect register(ControllerCommand command, Purpose purpose, long nowMs) {
        pending.put(++lastId, new PendingCall(nowMs + timeoutMs + GRACE_MS, purpose));
        return new LifecycleEffect.CallController(lastId, command, timeoutMs);
    }

    /// Stops tracking a request and returns its purpose, or empty if it has already expired.
    Optional<Purpose> complete(long callId) {
        return Optional.ofNullable(pending.remove(callId)).map(PendingCall::purpose);
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    /// Removes the expired requests and returns their purposes.
    List<Purpose> removeExpired(long nowMs) {
        var expired = new ArrayList<Purpose>();
        var calls = pending.values().iterator();
        while (calls.hasNext()) {
            var call = calls.next();
            if (call.deadlineMs <= nowMs) {
                expired.add(call.purpose);
                calls.remove();
            }
        }
        return expired;
    }
}
