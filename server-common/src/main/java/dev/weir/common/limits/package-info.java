// SPDX-License-Identifier: Apache-2.0
/// Describes a node's limits and their use, and divides a limited resource among users and clients.
/// [OwnerLedger] counts what each of them holds, [FairShare] decides whether it may hold more, and
/// [OwnerQueue] serves those that wait in turn.
@NullMarked
package dev.weir.common.limits;

import org.jspecify.annotations.NullMarked;
