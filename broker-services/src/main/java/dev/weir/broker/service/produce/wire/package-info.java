// SPDX-License-Identifier: Apache-2.0

/// The gRPC stream on which a node forwards produced batches to a leader on another node.
@NullMarked
package dev.weir.broker.service.produce.wire;

import org.jspecify.annotations.NullMarked;
