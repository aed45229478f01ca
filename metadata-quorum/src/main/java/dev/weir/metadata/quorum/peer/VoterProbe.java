// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.quorum.peer.core.RaftState;
import dev.weir.metadata.v1.VoterStatusRequest;

import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;

import java.util.UUID;

/// Checks whether a given voter of the metadata quorum is running at an address. It sends one
/// status request, which does not name the sender and changes nothing on the voter. Thread-safe.
public final class VoterProbe {
    /// Trailers of a status call that reached a node other than the requested voter.
    private static final Metadata.Key<String> CLUSTER_ID =
            Metadata.Key.of("weir-cluster-id", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> METADATA_OFFSET =
            Metadata.Key.of("weir-metadata-offset", Metadata.ASCII_STRING_MARSHALLER);

    private VoterProbe() {}

    /// The occupant of a quorum address.
    public sealed interface Result {
        /// The requested voter responded.
        record Running(RaftState state) implements Result {}

        /// A different voter responded.
        record OtherVoter(String clusterId, long metadataOffset) implements Result {}

        /// No voter responded.
        record Unreachable() implements Result {}

        /// Returns whether the occupant belongs to this cluster and has been through a recovery
        /// that a log ending at `lastIndex` has not.
        default boolean isRecoveredAfter(UUID ownClusterId, long lastIndex) {
            return this instanceof OtherVoter(var clusterId, var offset)
                    && clusterId.equals(ownClusterId.toString())
                    && RecoveryEpoch.isRecoveredSince(lastIndex, offset);
        }
    }

    /// Calls a voter. Blocks for at most three seconds, or six with TLS.
    ///
    /// @param voter its peer id
    /// @param address a quorum address, `host:port`
    public static Result call(VoterConnections connections, String voter, String address) {
        try {
            var request = VoterStatusRequest.newBuilder().setTarget(voter).build();
            return new Result.Running(
                    VoterStatusCodec.decode(
                                    VoterStatusClient.callOnce(connections, address, request))
                            .raft());
        } catch (StatusRuntimeException | IllegalArgumentException e) {
            return ofFailure(e);
        }
    }

    /// Returns whether a voter responds at an address. Blocks for at most three seconds, or six
    /// with TLS.
    public static boolean isRunning(VoterConnections connections, String voter, String address) {
        return call(connections, voter, address) instanceof Result.Running;
    }

    /// Returns the trailers with which a node identifies itself when it rejects a status call.
    static Metadata trailers(UUID clusterId, long metadataOffset) {
        var trailers = new Metadata();
        trailers.put(CLUSTER_ID, clusterId.toString());
        trailers.put(METADATA_OFFSET, Long.toString(metadataOffset));
        return trailers;
    }

    /// Returns what a failed status call shows about the occupant.
    static Result ofFailure(RuntimeException failure) {
        var trailers = Status.trailersFromThrowable(failure);
        var clusterId = trailers == null ? null : trailers.get(CLUSTER_ID);
        var offset = trailers == null ? null : trailers.get(METADATA_OFFSET);
        return clusterId != null && offset != null && offset.matches("\\d{1,18}")
                ? new Result.OtherVoter(clusterId, Long.parseLong(offset))
                : new Result.Unreachable();
    }
}
