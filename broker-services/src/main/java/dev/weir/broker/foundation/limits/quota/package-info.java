// SPDX-License-Identifier: Apache-2.0

/// Enforces client quotas. [QuotaEnforcer] tracks the usage of a node's clients, and a [Throttle]
/// delays one stream or connection whose client exceeds its quota.
@NullMarked
package dev.weir.broker.foundation.limits.quota;

import org.jspecify.annotations.NullMarked;
