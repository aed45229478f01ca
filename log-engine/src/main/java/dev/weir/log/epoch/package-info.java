// SPDX-License-Identifier: Apache-2.0
/// The leader epoch history of a partition, [LeaderEpochHistory], which maps each leader epoch to
/// its first offset.
///
/// This package contains only immutable values and uses no I/O, clock or threads. It must not
/// depend on segments or disks; callers persist the encoded bytes.
@NullMarked
package dev.weir.log.epoch;

import org.jspecify.annotations.NullMarked;
