// SPDX-License-Identifier: Apache-2.0
/// DNS resolution that keeps a node connected to its peers during a DNS outage.
/// [FallbackDnsResolverProvider] falls back to the last known addresses, [PeerDnsPrefetcher]
/// resolves peers in advance, and [NonBlockingResolverGroup] keeps lookups off the event loops.
@NullMarked
package dev.weir.broker.dns;

import org.jspecify.annotations.NullMarked;
