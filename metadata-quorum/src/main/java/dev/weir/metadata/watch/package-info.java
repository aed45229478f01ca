// SPDX-License-Identifier: Apache-2.0
/// Publishes new metadata images to their readers.
///
/// [ImagePublisher] holds the latest image, which only the apply thread advances. It calls each
/// [ImageListener] in this process directly, and queues changes for remote readers in an
/// [ImageWatch]. The package depends on images and records, but not on the controller, the log or
/// Ratis.
@NullMarked
package dev.weir.metadata.watch;

import org.jspecify.annotations.NullMarked;
