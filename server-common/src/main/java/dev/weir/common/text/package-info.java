// SPDX-License-Identifier: Apache-2.0
/// Formats and escapes text for log messages, diagnostics and the output of commands.
@NullMarked
package dev.weir.common.text;

import org.jspecify.annotations.NullMarked;
