// SPDX-License-Identifier: Apache-2.0
/// The protobuf form of a node's disk usage, and the call that reads it from another node.
@NullMarked
package dev.weir.broker.operations.reassignment.wire;

import org.jspecify.annotations.NullMarked;
