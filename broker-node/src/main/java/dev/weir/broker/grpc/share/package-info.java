// SPDX-License-Identifier: Apache-2.0

/// The gRPC handlers for share groups: the public API, and the calls between nodes.
@NullMarked
package dev.weir.broker.grpc.share;

import org.jspecify.annotations.NullMarked;
