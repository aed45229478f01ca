// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

/// The result of appending batches to a partition log.
///
/// @param baseOffset the offset of the first appended record
/// @param endOffset the log end offset after the append, exclusive
/// @param sizeBytes the number of bytes written
/// @param rolled whether the append started a new segment, including the log's first
public record AppendResult(long baseOffset, long endOffset, int sizeBytes, boolean rolled) {}
