// SPDX-License-Identifier: Apache-2.0

/// Who leads a partition, on this node or another, and how to ask again while that changes.
///
/// Between nodes the calls are gRPC, whatever the client speaks.
@NullMarked
package dev.weir.broker.routing;

import org.jspecify.annotations.NullMarked;
