// SPDX-License-Identifier: Apache-2.0

/// The rules by which a leader uploads, expires, adopts and deletes the objects of a remote log.
/// They use no I/O, threads, clocks or randomness.
@NullMarked
package dev.weir.remote.core;

import org.jspecify.annotations.NullMarked;
