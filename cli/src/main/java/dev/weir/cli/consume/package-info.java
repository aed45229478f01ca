// SPDX-License-Identifier: Apache-2.0
/// The command `weir consume`, which prints records from chosen partitions or as a member of a
/// group.
@NullMarked
package dev.weir.cli.consume;

import org.jspecify.annotations.NullMarked;
