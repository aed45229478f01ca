// SPDX-License-Identifier: Apache-2.0
/// Serializes controller commands and their outcomes, so that a node can send commands to the
/// active controller on another node.
///
/// [CommandCodec] encodes commands and [CommandOutcomeCodec] encodes outcomes. The messages are
/// defined in `controller.proto` and share value types with the metadata log. The package is
/// stateless and depends on the controller core's commands and outcomes and on the metadata
/// records.
@NullMarked
package dev.weir.metadata.controller.wire;

import org.jspecify.annotations.NullMarked;
