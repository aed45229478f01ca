// SPDX-License-Identifier: Apache-2.0

/// Maintains the remote logs of the partitions that a node leads, and deletes those of deleted
/// topics. The decisions are in `dev.weir.remote.core`; this package supplies threads, memory, the
/// controller and health reports.
@NullMarked
package dev.weir.broker.service.remote.upload;

import org.jspecify.annotations.NullMarked;
