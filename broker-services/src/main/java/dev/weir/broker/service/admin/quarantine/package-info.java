// SPDX-License-Identifier: Apache-2.0

/// Lists, reads and discards the quarantined records of any node: records that were removed from a
/// log and kept for an operator to inspect.
@NullMarked
package dev.weir.broker.service.admin.quarantine;

import org.jspecify.annotations.NullMarked;
