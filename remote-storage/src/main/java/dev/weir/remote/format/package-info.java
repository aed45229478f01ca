// SPDX-License-Identifier: Apache-2.0
/// The keys and formats of a partition's objects: a manifest lists pages and data objects, a page
/// lists data objects, and a data object holds chunks of record batches. This package does no I/O.
@NullMarked
package dev.weir.remote.format;

import org.jspecify.annotations.NullMarked;
