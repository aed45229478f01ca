// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.command;

import dev.weir.metadata.controller.core.CommandResult;

/// The result of a controller command that was committed, with its metadata offset.
///
/// @param result the controller's result
/// @param metadataOffset the first metadata offset that includes the change; for a validate-only
///   request, the offset that it was validated against
public record CommittedCommandResult<R extends CommandResult>(R result, long metadataOffset) {}
