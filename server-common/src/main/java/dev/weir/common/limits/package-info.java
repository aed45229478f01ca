// SPDX-License-Identifier: Apache-2.0
/// Describes a node's limits and their use, and divides a limited resource among users and clients.
/// See [FairShare] for the rule.
@NullMarked
package dev.weir.common.limits;

import org.jspecify.annotations.NullMarked;
