// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.metadata.controller.core.CommandResult;

/// A change that is committed.
///
/// @param result what the controller says of it
/// @param metadataOffset the first metadata offset that has it; for a change that was only checked,
///   the offset that it was checked against
public record CommittedChange<R extends CommandResult>(R result, long metadataOffset) {}
