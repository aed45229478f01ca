// SPDX-License-Identifier: Apache-2.0
/// The command `weir log`, which reads the segment files of a stopped node.
@NullMarked
package dev.weir.cli.log;

import org.jspecify.annotations.NullMarked;
