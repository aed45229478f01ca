// SPDX-License-Identifier: Apache-2.0
/// The base classes, common options and error handling of the `weir` commands, which are built with
/// picocli. A command that connects to a cluster extends [ClientCommand].
@NullMarked
package dev.weir.cli.command;

import org.jspecify.annotations.NullMarked;
