// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.watch;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;

/// An event delivered by an [ImageWatch]: a full metadata image, an incremental change, or the end
/// of the watch.
///
/// A watch delivers one [Snapshot], then [Delta]s with increasing offsets, and possibly a final
/// [Dropped]. If deltas are missing, it delivers another [Snapshot], which is never older than the
/// previous event.
public sealed interface ImageWatchEvent {

    /// A complete image, which replaces the reader's state.
    record Snapshot(ClusterImage image) implements ImageWatchEvent {}

    /// An incremental change.
    ///
    /// @param image the image after the change
    record Delta(ClusterImage image, ImageDelta delta) implements ImageWatchEvent {}

    /// The watch has ended. No further events follow.
    record Dropped(DropReason reason) implements ImageWatchEvent {}

    /// The reason why the publisher ended a watch.
    enum DropReason {
        /// The reader fell too far behind. It should open a new watch from the last offset that it
        /// has seen.
        TOO_SLOW,
        /// The node is shutting down.
        CLOSING
    }
}
