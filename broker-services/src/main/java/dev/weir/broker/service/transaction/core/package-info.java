// SPDX-License-Identifier: Apache-2.0

/// The deterministic state machine of the transaction coordinator. See
/// `docs/internals/coordinators.md`.
@NullMarked
package dev.weir.broker.service.transaction.core;

import org.jspecify.annotations.NullMarked;
