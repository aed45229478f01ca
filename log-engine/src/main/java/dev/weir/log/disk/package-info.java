// SPDX-License-Identifier: Apache-2.0
/// The file system abstraction through which logs access storage, and its implementations.
///
/// [Disk] and [DiskFile] define the operations and their durability guarantees, and [RealDisk]
/// implements them. Three decorators add behavior: [FailStopDisk] rejects writes after an I/O
/// error, [PooledDisk] limits open file descriptors, and [ReservedSpaceDisk] keeps free space for
/// metadata.
///
/// This package must not depend on segments, batches or offsets. The same contract test runs
/// against the real disk and the simulated one, so that the log behaves identically on both.
@NullMarked
package dev.weir.log.disk;

import org.jspecify.annotations.NullMarked;
