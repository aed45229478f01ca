// SPDX-License-Identifier: Apache-2.0
/// The participant's side of the transaction protocol, which partition leaders and group
/// coordinators share, and the messages that it exchanges with a transaction coordinator.
@NullMarked
package dev.weir.replica.core.transaction;

import org.jspecify.annotations.NullMarked;
