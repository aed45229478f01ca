// SPDX-License-Identifier: Apache-2.0

/// Limits what one request may cost: its time on an event loop, its size after parsing, and the
/// time that it takes to arrive. [RequestResources] selects the limits and budgets that apply to a
/// request.
@NullMarked
package dev.weir.broker.foundation.limits.request;

import org.jspecify.annotations.NullMarked;
