// SPDX-License-Identifier: Apache-2.0
/// The messages between a leader and its followers, the values with which they compare their logs,
/// and the throttle for replicas that catch up.
@NullMarked
package dev.weir.replica.core.replication;

import org.jspecify.annotations.NullMarked;
