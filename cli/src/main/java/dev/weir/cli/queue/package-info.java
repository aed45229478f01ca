// SPDX-License-Identifier: Apache-2.0
/// The command `weir queue`, which manages share groups and receives their records.
@NullMarked
package dev.weir.cli.queue;

import org.jspecify.annotations.NullMarked;
