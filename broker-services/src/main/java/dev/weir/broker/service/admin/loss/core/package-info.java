// SPDX-License-Identifier: Apache-2.0

/// Computes what an unclean election would lose, and which possible losses are not yet
/// acknowledged. No I/O.
@NullMarked
package dev.weir.broker.service.admin.loss.core;

import org.jspecify.annotations.NullMarked;
