// SPDX-License-Identifier: Apache-2.0

/// The implementation of the client. It is not part of the API: classes here and in the subpackages
/// can change in any release, even if they are public.
///
/// [ClientFactory] assembles a client from these layers, each of which depends only on those listed
/// after it:
///
/// - `consumer`: consumer groups;
/// - `transaction`: transactions;
/// - `producer`, `reader` and `admin`: writing, reading and administration;
/// - `rpc`: requests with retries;
/// - `connection`: channels to the nodes;
/// - `core` and `stats`: state machines without I/O, and counters for metrics.
@NullMarked
package dev.weir.client.internal;

import org.jspecify.annotations.NullMarked;
