// SPDX-License-Identifier: Apache-2.0
/// Checkpoint and marker files of a data directory, such as high watermarks, recovery points and
/// the clean-shutdown marker.
///
/// [CheckpointFile] replaces a file atomically and wraps its content in a `ChecksummedFrame`, which
/// has a checksum and a version. [OffsetCheckpoint] and [ShutdownStateMarker] are built on it;
/// [LogDirectoryIdentity] and [DiskFailureMarker] are text files. Reads return a result type that
/// distinguishes missing and corrupt files.
///
/// Callers decide when and on which thread a file is written. This package must not depend on
/// segments or batches.
@NullMarked
package dev.weir.log.checkpoint;

import org.jspecify.annotations.NullMarked;
