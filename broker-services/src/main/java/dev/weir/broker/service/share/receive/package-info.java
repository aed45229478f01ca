// SPDX-License-Identifier: Apache-2.0

/// Runs the members of share groups on behalf of gRPC clients. [ReceiveService] opens a
/// [ReceiveStream] for each `Receive` call.
@NullMarked
package dev.weir.broker.service.share.receive;

import org.jspecify.annotations.NullMarked;
