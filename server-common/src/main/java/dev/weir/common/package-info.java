// SPDX-License-Identifier: Apache-2.0
/// Value types that the server modules and the command-line tool share.
///
/// This package and its subpackages depend only on the JDK and perform no I/O, so every `.core`
/// package may use them.
@NullMarked
package dev.weir.common;

import org.jspecify.annotations.NullMarked;
