// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import io.grpc.Status;

/// Decides which failed requests may be repeated. The client applies this policy itself, so an
/// application needs it only to continue after the client's timeout, or for its own gRPC stubs.
///
/// An error from a node has a reason, which says whether a retry can succeed. A status without a
/// reason comes from a proxy or from gRPC's transport. The node may then have processed the
/// request, so only reads and idempotent calls may be repeated. For any other call, the client
/// throws [ClientException.OutcomeUnknown]. `docs/reference/errors.md` describes the rule.
///
/// Thread-safe.
public final class RetryPolicy {

    private RetryPolicy() {}

    /// Returns whether a status means that the call failed between the client and the node, and
    /// that another attempt may succeed. A caller that has cancelled the call, or whose own
    /// deadline has passed, must not retry it even so.
    ///
    /// @param status the status of a call that ended without a `weir-reason` trailer
    public static boolean isTransportFailure(Status status) {
        var description = String.valueOf(status.getDescription());
        return switch (status.getCode()) {
            case UNAVAILABLE, CANCELLED, INTERNAL, UNKNOWN, DEADLINE_EXCEEDED -> true;
            // An overloaded peer has reset the stream or closed the connection.
            case RESOURCE_EXHAUSTED -> description.contains("ENHANCE_YOUR_CALM");
            // Some proxies remove a route while it has no ready backend.
            case UNIMPLEMENTED -> description.startsWith("HTTP status code 404");
            default -> false;
        };
    }

    /// Returns whether a read or an idempotent call that has failed with this exception may succeed
    /// later or on another node.
    public static boolean isRetriable(ClientException failure) {
        return switch (failure) {
            case ClientException.Unreachable ignored -> true;
            case ClientException.Rejected rejected ->
                    rejected.retryDelay().isPresent()
                            || rejected.code() == Status.Code.UNAVAILABLE
                            || rejected.code() == Status.Code.DEADLINE_EXCEEDED
                            || rejected.reason().equals(ErrorReasons.NOT_LEADER)
                            || rejected.reason().equals(ErrorReasons.FENCED_LEADER_EPOCH)
                            || rejected.reason().equals(ErrorReasons.OUTCOME_UNKNOWN);
            case ClientException.HandshakeFailed ignored -> false;
            case ClientException.DeliveryTimeout ignored -> false;
            case ClientException.OutcomeUnknown ignored -> false;
            case ClientException.BufferExhausted ignored -> false;
            case ClientException.RecordTooLarge ignored -> false;
            case ClientException.CorruptBatch ignored -> false;
            case ClientException.NoOffsetForPartition ignored -> false;
            case ClientException.IncompatibleClasspath ignored -> false;
            case ClientException.UndeliveredRecords ignored -> false;
            case ClientException.Closed ignored -> false;
        };
    }
}
