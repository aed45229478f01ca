// SPDX-License-Identifier: Apache-2.0
/// The entry points of the `weir` binary. [Weir] is the main class, and [CommandCatalog] lists its
/// commands. Scripts rely on their names, options and output.
///
/// The subpackages in this module contain the commands that need the server's code, mostly because
/// they start nodes or open their files. The commands that need only the Java client are in the
/// module `cli`.
@NullMarked
package dev.weir.cli;

import org.jspecify.annotations.NullMarked;
