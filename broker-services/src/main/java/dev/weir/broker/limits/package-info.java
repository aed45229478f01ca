// SPDX-License-Identifier: Apache-2.0

/// How much a node takes at a time: bytes of requests in flight, sizes, waits, open streams.
///
/// What is above a limit is refused with the true cause; what is there already goes on.
@NullMarked
package dev.weir.broker.limits;

import org.jspecify.annotations.NullMarked;
