// SPDX-License-Identifier: Apache-2.0
/// Log segments: their files, indexes, memory mappings and preallocated space.
///
/// A [LogSegment] has a `.log` file of batches and a sidecar file ([SegmentSidecar]) that stores
/// its identity, its [SegmentIndex] and its end. [SegmentReader] reads and verifies batches,
/// [PartitionFiles] manages the files of a partition, and [SegmentContext] holds the resources that
/// the segments of a data directory share.
///
/// [SegmentPreallocator] writes zeros instead of calling `fallocate`, which uses more CPU time with
/// small batches (ADR 0012). It would also need a native call, and a second file descriptor for
/// each active segment.
///
/// The log's writer owns its segments. Readers hold references and see only published sizes and
/// offsets. This package must not contain logic for a log as a whole, such as offsets across
/// segments or truncation and recovery decisions.
@NullMarked
package dev.weir.log.segment;

import org.jspecify.annotations.NullMarked;
