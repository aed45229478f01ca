// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

/// The connection on which a request of a legacy client has reached this node.
///
/// @param number higher for a connection that the node has accepted later
/// @param canRetry whether the client is known to repeat the request after
///   [TransactionResult.Retry]
public record ProducerConnection(long number, boolean canRetry) {

    /// The connection of a request that may have been routed here. Legacy clients are never routed.
    public static final ProducerConnection NONE = new ProducerConnection(-1, true);
}
