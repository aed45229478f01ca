// SPDX-License-Identifier: Apache-2.0
/// The contents of a backup manifest, and the rules for updating it. No I/O, threads or clocks.
@NullMarked
package dev.weir.cli.backup.core;

import org.jspecify.annotations.NullMarked;
