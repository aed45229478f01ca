// SPDX-License-Identifier: Apache-2.0
/// The catch-up throttle, which limits the rate at which a node sends and receives records for
/// replicas outside the ISR. All partitions of a node share it.
@NullMarked
package dev.weir.replica.throttle;

import org.jspecify.annotations.NullMarked;
