// SPDX-License-Identifier: Apache-2.0
/// The migration of metadata from below the lowest feature level at which a cluster runs. No other
/// package knows those levels. Like the controller's core, it uses no I/O, threads or clocks.
@NullMarked
package dev.weir.metadata.baseline;

import org.jspecify.annotations.NullMarked;
