// SPDX-License-Identifier: Apache-2.0

/// The group coordinator and the services for consumer groups. Group state is stored in
/// `__consumer_offsets`, and each node coordinates the groups in the partitions that it leads.
///
/// [dev.weir.broker.service.group.GroupCoordinator] runs the state machines in `core` on the
/// coordinator runtime, which performs the I/O. It must not depend on client streams, which supply
/// a listener instead. [dev.weir.broker.service.group.GroupService] and
/// [dev.weir.broker.service.group.GroupOffsetService] authorize requests, and
/// [dev.weir.broker.service.group.GroupRouter] takes them to the coordinator.
@NullMarked
package dev.weir.broker.service.group;

import org.jspecify.annotations.NullMarked;
