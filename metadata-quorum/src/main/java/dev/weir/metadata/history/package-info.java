// SPDX-License-Identifier: Apache-2.0
/// Stores the history of the cluster metadata, so that the image at an earlier metadata offset can
/// be reconstructed and past changes can be listed.
///
/// [MetadataHistory] is the read interface. [FileMetadataHistory] implements it with segments, each
/// of which holds an image and the batches applied after it, with their wall-clock times. The
/// history is bounded by age and size, and survives restarts and purges of the Raft log.
///
/// The package owns the `history` subdirectory of the metadata directory. Only the apply thread
/// writes; any thread can read. It depends on images and records, but not on the log or on Ratis.
@NullMarked
package dev.weir.metadata.history;

import org.jspecify.annotations.NullMarked;
