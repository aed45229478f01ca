// SPDX-License-Identifier: Apache-2.0

/// Share groups as deterministic state machines without I/O. The members of a share group lock and
/// acknowledge individual records instead of owning partitions, so a topic serves as a work queue.
@NullMarked
package dev.weir.broker.service.group.share.core;

import org.jspecify.annotations.NullMarked;
