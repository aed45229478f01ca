// SPDX-License-Identifier: Apache-2.0

/// Limits on the work that client input can cause, evaluated before the work starts. Pure.
@NullMarked
package dev.weir.broker.limits.core;

import org.jspecify.annotations.NullMarked;
