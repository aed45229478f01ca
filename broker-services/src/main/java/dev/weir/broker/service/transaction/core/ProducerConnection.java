// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

/// Identifies the connection on which a transactional producer's request has arrived.
/// [DelayedRequestFilter] uses it to recognize requests from a connection that the client has
/// abandoned.
///
/// @param number the connection's number, which increases in the order in which the node accepts
///   connections
/// @param canRetry whether the client is known to repeat the request after
///   [TransactionResult.Retry]
public record ProducerConnection(long number, boolean canRetry) {

    /// The connection of a request that may have been routed here. Legacy clients are never routed.
    public static final ProducerConnection NONE = new ProducerConnection(-1, true);
}
