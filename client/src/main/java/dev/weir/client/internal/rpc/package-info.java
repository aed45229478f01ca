// SPDX-License-Identifier: Apache-2.0

/// Blocking requests. [RetryingRpcClient] sends them to any node or to a partition's leader, and
/// retries them where that is safe. [ProtoConverter] builds the messages that several requests
/// share.
@NullMarked
package dev.weir.client.internal.rpc;

import org.jspecify.annotations.NullMarked;
