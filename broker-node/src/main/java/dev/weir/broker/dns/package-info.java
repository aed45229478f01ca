// SPDX-License-Identifier: Apache-2.0
/// DNS resolution that keeps a node connected to its peers during a DNS outage.
/// [FallbackDnsResolverProvider] falls back to the last known addresses, and [PeerDnsPrefetcher]
/// resolves peers in advance.
@NullMarked
package dev.weir.broker.dns;

import org.jspecify.annotations.NullMarked;
