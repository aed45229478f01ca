// SPDX-License-Identifier: Apache-2.0
/// The `weir` command-line tool, built with picocli. Scripts rely on its command names, options and
/// output.
///
/// `server` starts a node and waits for it to stop. The cluster commands extend [ClientCommand] and
/// use only the public client API; `log` reads the files of a stopped node. Records and JSON go to
/// standard output, and human-readable messages go to standard error.
///
/// This package holds no node state. It must not depend on the data-path or metadata packages,
/// except to start a node, format a data directory and inspect a log.
@NullMarked
package dev.weir.cli;

import org.jspecify.annotations.NullMarked;
