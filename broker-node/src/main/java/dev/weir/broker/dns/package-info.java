// SPDX-License-Identifier: Apache-2.0
/// DNS resolution that keeps a node connected to its peers during a DNS outage.
/// [LastKnownResolverProvider] falls back to the last known addresses, [PeerNameRefresher] resolves
/// peers in advance, and [NonBlockingResolverGroup] keeps lookups off the event loops.
@NullMarked
package dev.weir.broker.dns;

import org.jspecify.annotations.NullMarked;
