// SPDX-License-Identifier: Apache-2.0

/// Selects the nodes that should be voters of the metadata quorum, and plans the steps of a change.
/// No I/O.
@NullMarked
package dev.weir.broker.service.admin.voters.core;

import org.jspecify.annotations.NullMarked;
