// SPDX-License-Identifier: Apache-2.0
/// The protobuf form of node reports and of the metadata history, and the calls that read them from
/// other nodes.
@NullMarked
package dev.weir.broker.operations.diagnostics.status.wire;

import org.jspecify.annotations.NullMarked;
