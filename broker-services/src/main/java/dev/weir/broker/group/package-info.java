// SPDX-License-Identifier: Apache-2.0

/// Where consumer groups live: the groups' own topic, and a coordinator on each node for the
/// partitions of it that the node leads.
///
/// [dev.weir.broker.group.GroupCoordinator] owns the groups, on one thread. Decides nothing itself:
/// that is `core`. Must not see clients' streams: who has one gives a
/// [dev.weir.broker.group.GroupListener]. [dev.weir.broker.group.GroupAdminService] is for those
/// who look after groups, on whichever node they are coordinated.
@NullMarked
package dev.weir.broker.group;

import org.jspecify.annotations.NullMarked;
