// SPDX-License-Identifier: Apache-2.0

/// The group coordinator's deterministic state machines, which manage group membership, partition
/// assignment and committed offsets.
///
/// [dev.weir.broker.service.group.core.GroupCoordinatorShard] holds the groups of one
/// `__consumer_offsets` partition. [dev.weir.broker.service.group.core.Group] is one of these
/// groups, and [dev.weir.broker.service.group.core.ConsumerGroup] implements its server-side
/// assignment. Their inputs are events, the time and metadata images. They do not access the log,
/// streams or a clock.
@NullMarked
package dev.weir.broker.service.group.core;

import org.jspecify.annotations.NullMarked;
