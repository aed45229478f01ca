// SPDX-License-Identifier: Apache-2.0
/// Formats the output of commands as tables, JSON and progress lines. Results go to standard
/// output, and progress messages go to standard error.
@NullMarked
package dev.weir.cli.output;

import org.jspecify.annotations.NullMarked;
