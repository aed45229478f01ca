// SPDX-License-Identifier: Apache-2.0

/// Who calls, and what they may do to which topic or group.
///
/// Asked before anything else. Sees no partition, no group and no door.
@NullMarked
package dev.weir.broker.security;

import org.jspecify.annotations.NullMarked;
