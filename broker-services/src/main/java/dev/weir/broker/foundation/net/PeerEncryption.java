// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import io.netty.channel.ChannelHandler;

import java.util.OptionalInt;

/// Encrypts and authenticates the connections that this node opens to the internal listeners of
/// other nodes. Thread-safe; never blocks.
@FunctionalInterface
public interface PeerEncryption {
    /// Returns the handler for one connection. It holds back all writes until the peer has proven
    /// that it is a node, and closes the connection otherwise.
    ///
    /// @param nodeId the node that the peer must be, or empty for any node
    ChannelHandler newHandler(OptionalInt nodeId);
}
