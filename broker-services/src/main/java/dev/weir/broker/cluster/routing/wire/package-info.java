// SPDX-License-Identifier: Apache-2.0
/// The protobuf form of offset lookups, and the calls that carry them to other nodes.
@NullMarked
package dev.weir.broker.cluster.routing.wire;

import org.jspecify.annotations.NullMarked;
