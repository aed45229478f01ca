// SPDX-License-Identifier: Apache-2.0

/// The group coordinator and the services for consumer groups. Group state is stored in
/// `__consumer_offsets`, and each node coordinates the groups in the partitions that it leads.
///
/// [dev.weir.broker.group.GroupCoordinator] runs the state machines in `core` on the coordinator
/// runtime, which performs the I/O. It must not depend on client streams, which supply a
/// [dev.weir.broker.group.CoordinatorResponseListener] instead.
/// [dev.weir.broker.group.GroupMembershipService] handles the requests of members.
/// [dev.weir.broker.group.GroupAdminService] handles administrative requests and routes them to the
/// coordinating node.
@NullMarked
package dev.weir.broker.group;

import org.jspecify.annotations.NullMarked;
