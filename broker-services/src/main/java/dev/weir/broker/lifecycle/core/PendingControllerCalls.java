// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.lifecycle.core;

import dev.weir.broker.lifecycle.core.LifecycleEvent.IsrProposed;
import dev.weir.metadata.controller.core.ControllerCommand;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Questions to the controller that wait for an answer. One that stays away counts as unknown a
/// little after its time is over, so nothing waits for ever.
///
/// **Bound:** by those who ask.
final class PendingControllerCalls {

    /// For the way of an answer that was given in time.
    private static final long GRACE_MS = 1_000;

    /// What a question was for.
    sealed interface Purpose {

        /// The number that the registration names.
        record RegistrationQuery() implements Purpose {}

        /// The registration itself.
        record Registration() implements Purpose {}

        /// The ends of recovering logs.
        record LogEndReport() implements Purpose {}

        /// The replicas that cannot be used.
        record FaultReport() implements Purpose {}

        /// A failed directory.
        record DirectoryFailure(UUID directoryId) implements Purpose {}

        /// A leader's proposal.
        record IsrProposal(IsrProposed proposal) implements Purpose {}

        /// What a replica reports, and the image answers.
        record PartitionReport() implements Purpose {}

        /// The announced stop.
        record Shutdown() implements Purpose {}
    }

    private record PendingCall(long deadlineMs, Purpose purpose) {}

    private final TreeMap<Long, PendingCall> pending = new TreeMap<>();
    private final long timeoutMs;
    private long lastId;

    PendingControllerCalls(long timeoutMs) {
        this.timeoutMs = timeoutMs;
    }

    /// @return the call to make
    LifecycleEffect register(ControllerCommand command, Purpose purpose, long nowMs) {
        pending.put(++lastId, new PendingCall(nowMs + timeoutMs + GRACE_MS, purpose));
        return new LifecycleEffect.CallController(lastId, command, timeoutMs);
    }

    /// @return what the answered question was for; empty if the answer is late
    Optional<Purpose> complete(long callId) {
        return Optional.ofNullable(pending.remove(callId)).map(PendingCall::purpose);
    }

    boolean isEmpty() {
        return pending.isEmpty();
    }

    /// @return questions that got no answer in time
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
