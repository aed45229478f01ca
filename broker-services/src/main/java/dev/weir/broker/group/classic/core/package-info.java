// SPDX-License-Identifier: Apache-2.0

/// Classic groups as a pure function of events and time: members come together in generations, one
/// of them, the leader, says who does what, and the group gives it to the others without
/// understanding it.
///
/// [dev.weir.broker.group.classic.core.ClassicGroup] owns one group. Knows nothing of offsets, of
/// the log or of groups whose partitions the cluster assigns: its owner does.
@NullMarked
package dev.weir.broker.group.classic.core;

import org.jspecify.annotations.NullMarked;
