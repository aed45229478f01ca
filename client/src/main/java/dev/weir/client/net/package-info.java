// SPDX-License-Identifier: Apache-2.0

/// gRPC and Netty transport code that clients and nodes share: address parsing and DNS resolution
/// ([NodeAddress], [FallbackDnsCache]), HTTP/2 tuning for large messages ([LargeHttp2Frames]), and
/// connection liveness ([ConnectionActivity]).
///
/// This package must not depend on specific RPCs.
@NullMarked
package dev.weir.client.net;

import org.jspecify.annotations.NullMarked;
