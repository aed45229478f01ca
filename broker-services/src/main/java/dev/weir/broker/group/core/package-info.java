// SPDX-License-Identifier: Apache-2.0

/// Consumer groups as a pure function of events and time: who is a member, who may read which
/// partition, how far each group got.
///
/// [dev.weir.broker.group.core.GroupCoordinatorShard] owns the groups of one partition of the log
/// in which they are written down; [dev.weir.broker.group.core.ConsumerGroup] owns one of them.
/// Sees images of the metadata; no log, no stream, no clock.
@NullMarked
package dev.weir.broker.group.core;

import org.jspecify.annotations.NullMarked;
