// SPDX-License-Identifier: Apache-2.0

/// The node's networking layer: the Netty event loops and buffers, connections to other nodes,
/// protocol detection on the client port, and conversions to and from gRPC messages.
///
/// [dev.weir.broker.foundation.net.NodeChannels] owns the outgoing connections. This package deals
/// with addresses and wire formats, and must not depend on partitions, services or the metadata
/// quorum's log.
@NullMarked
package dev.weir.broker.foundation.net;

import org.jspecify.annotations.NullMarked;
