// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.CommandRejection;

/// A registration that was rejected because a running node has the node id or an address.
///
/// @param nodeId the node id of the rejected process
/// @param timeNs when it was rejected, as given by `System.nanoTime`
public record RejectedRegistration(int nodeId, CommandRejection rejection, long timeNs) {}
