// SPDX-License-Identifier: Apache-2.0
/// Parses the argument values that several commands accept, such as sizes, timestamps and user
/// names.
@NullMarked
package dev.weir.cli.argument;

import org.jspecify.annotations.NullMarked;
