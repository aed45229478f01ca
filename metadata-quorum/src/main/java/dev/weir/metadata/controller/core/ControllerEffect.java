// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.Endpoint;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.record.MetadataBatch;

import java.util.Arrays;
import java.util.UUID;

/// An action, such as writing to the metadata log or sending a response, that the controller's
/// state machine returns after handling a [ControllerEvent]. The state machine does no I/O; its
/// caller (the shell) executes the actions in order.
public sealed interface ControllerEffect {

    /// Appends a batch to the metadata log. One thread submits all proposals, in order. A rejection
    /// or failure is reported as [ControllerEvent.ProposalFailed].
    ///
    /// @param term the Raft term in which the batch was created
    /// @param encoded the encoded batch; must not be modified
    @SuppressWarnings(
            "ArrayRecordComponent") // The array is passed on once, and equals and hashCode compare
    // its contents.
    record Propose(long term, MetadataBatch batch, byte[] encoded) implements ControllerEffect {

        /// Returns the entry to append; see [MetadataBatchCodec#withTime].
        public byte[] encodedAt(int featureLevel, long wallMs) {
            return MetadataBatchCodec.withTime(encoded, featureLevel, wallMs);
        }

        @Override
        public boolean equals(Object other) {
            return other instanceof Propose that
                    && term == that.term
                    && Arrays.equals(encoded, that.encoded);
        }

        @Override
        public int hashCode() {
            return Arrays.hashCode(encoded);
        }

        @Override
        public String toString() {
            return "Propose[term=" + term + ", batch=" + batch + "]";
        }
    }

    /// Sends the response to a command. Each command gets exactly one.
    ///
    /// @param commandId the id from [ControllerEvent.CommandReceived]
    /// @param outcome the outcome; the shell adds the leader hint to a
    ///   [CommandOutcome.NotController]
    record Reply(long commandId, CommandOutcome outcome) implements ControllerEffect {}

    /// Reports that this node has become the active controller, because its activation was applied.
    ///
    /// @param term the Raft term
    record Activated(long term, long activationId) implements ControllerEffect {}

    /// Reports, for logging and metrics, that the controller abandoned its activation. It activates
    /// again if the node is still the quorum leader.
    record Deactivated(String reason) implements ControllerEffect {}

    /// Tries to connect to a broker and reports the result as [ControllerEvent.ProbeFinished].
    ///
    /// @param probeId identifies the result
    /// @param incarnation the process that is expected at the endpoint
    record Probe(long probeId, int nodeId, UUID incarnation, Endpoint endpoint)
            implements ControllerEffect {}

    /// Reports, for logging, that a broker's session has ended and its process is now considered
    /// dead.
    record SessionEnded(int nodeId, UUID incarnation, Cause cause) implements ControllerEffect {

        /// The reason why a session ended.
        public enum Cause {
            /// The heartbeat stream closed, and the broker's port refused a connection.
            REFUSED,
            /// No heartbeat arrived within the session timeout.
            TIMED_OUT
        }
    }

    /// Ask an endpoint which broker process listens there. Exactly one
    /// [ControllerEvent.IdentifyFinished] must follow, within seconds.
    ///
    /// @param probeId identifies the result
    /// @param endpoint the internal endpoint of a registered broker
    record Identify(long probeId, Endpoint endpoint) implements ControllerEffect {}

    /// Report to operators that a process was rejected because a running node has its node id or
    /// one of its addresses.
    ///
    /// @param nodeId the node id that the rejected process has
    record RegistrationRejected(int nodeId, CommandRejection rejection)
            implements ControllerEffect {}
}
