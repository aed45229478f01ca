// SPDX-License-Identifier: Apache-2.0

/// Every refusal, once: its reason and its words.
///
/// [dev.weir.broker.error.ErrorReason] is the table that `docs/errors.md` is made from. How a
/// refusal travels is a door's matter.
@NullMarked
package dev.weir.broker.error;

import org.jspecify.annotations.NullMarked;
