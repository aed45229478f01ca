// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.metadata.controller.core.CommandRejection;

/// A broker registration that the controller rejected because a running node already uses the same
/// node id or address.
///
/// @param nodeId the node id of the rejected process
/// @param timeNs when it was rejected, as given by `System.nanoTime`
public record RejectedRegistration(int nodeId, CommandRejection rejection, long timeNs) {}
