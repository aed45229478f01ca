// SPDX-License-Identifier: Apache-2.0
/// Manages the node's data directories and the partitions in them. `DataDirectories` opens one
/// `DataDirectory` per configured path and exposes all their partitions as a `PartitionRegistry`,
/// which follows the cluster metadata.
///
/// This package owns the directory lock, the running marker, the checkpoints, scrubbing and the set
/// of open partitions. It must not depend on gRPC or protobuf.
@NullMarked
package dev.weir.replica.storage;

import org.jspecify.annotations.NullMarked;
