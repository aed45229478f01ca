// SPDX-License-Identifier: Apache-2.0

/// The proxies and certificate authorities for HTTP requests to other systems, such as buckets,
/// token issuers and schema registries. [dev.weir.outbound.OutboundHttp] is the entry point.
@NullMarked
package dev.weir.outbound;

import org.jspecify.annotations.NullMarked;
