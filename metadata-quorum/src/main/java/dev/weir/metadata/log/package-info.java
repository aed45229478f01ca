// SPDX-License-Identifier: Apache-2.0
/// The interface between the controller and the replicated log that stores its metadata batches.
///
/// The controller proposes opaque bytes to a [MetadataLog]. Once a majority has committed them,
/// every voter's [MetadataLogListener] receives them in the same order. `dev.weir.metadata.quorum`
/// implements the log with Ratis, and tests and the simulator can implement it in memory. The
/// package has no state and does not depend on metadata records or Ratis.
@NullMarked
package dev.weir.metadata.log;

import org.jspecify.annotations.NullMarked;
