// SPDX-License-Identifier: Apache-2.0
/// Stores the log of a partition on disk: appends, reads, flushes, truncation, retention and
/// recovery.
///
/// [LogDirectory] represents one data directory, and [PartitionLog] one partition's log in it. They
/// are the entry points of this module. A log has a single writer at a time; concurrent readers see
/// only the offsets that the writer has published. Storage failures are thrown as `LogException`.
///
/// This package must not depend on networking, cluster metadata, protobuf or a metrics library. It
/// accesses storage only through [dev.weir.log.disk.Disk] and receives the time as an argument.
@NullMarked
package dev.weir.log;

import org.jspecify.annotations.NullMarked;
