// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import io.grpc.Channel;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// Provides the gRPC channels over which this node forwards client requests to other nodes.
///
/// Thread-safe; never blocks.
@FunctionalInterface
public interface PeerChannels {

    /// An instance with no channels.
    PeerChannels NONE = _ -> Optional.empty();

    /// Returns the channel to a node's internal listener, or empty if the node is not in the
    /// metadata. Look it up for each call.
    Optional<Channel> channelTo(int nodeId);

    /// Returns the channels for transaction messages, which must not wait behind forwarded records.
    default PeerChannels forTransactions() {
        return this;
    }

    /// Returns the encryption for other connections to internal listeners, or null for plaintext.
    default @Nullable PeerEncryption encryption() {
        return null;
    }

    /// Returns whether the connection to a node that this node replicates from has just broken and
    /// has not been restored.
    default boolean isDisconnected(int nodeId) {
        return false;
    }
}
