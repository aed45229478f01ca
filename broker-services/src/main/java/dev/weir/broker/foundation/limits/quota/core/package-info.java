// SPDX-License-Identifier: Apache-2.0

/// Selects the quota that applies to a client, and computes its delay with token buckets. No I/O.
@NullMarked
package dev.weir.broker.foundation.limits.quota.core;

import org.jspecify.annotations.NullMarked;
