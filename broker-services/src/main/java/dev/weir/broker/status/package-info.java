// SPDX-License-Identifier: Apache-2.0
/// The room that looks at the whole cluster: what each node tells of itself, of the partitions that
/// it leads and the groups that it coordinates, put together for people and their tools.
///
/// Reports are requested on demand; only small probes run all the time. It must not see a protocol.
@NullMarked
package dev.weir.broker.status;

import org.jspecify.annotations.NullMarked;
