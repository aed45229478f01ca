// SPDX-License-Identifier: Apache-2.0

/// Runs a consumer group member on the node for a client that has no consumer library.
///
/// [ConsumeService] opens a [ConsumeStream] for each client. The stream sends records through a
/// protocol adapter's [ConsumeStream.Responder], and accesses the cluster through a
/// [ConsumeBackend]. It owns only its own state; the group coordinator owns that of the group.
@NullMarked
package dev.weir.broker.service.consume;

import org.jspecify.annotations.NullMarked;
