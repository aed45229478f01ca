// SPDX-License-Identifier: Apache-2.0
/// Reads and prints JSON within limits, for all schema formats.
@NullMarked
package dev.weir.schema.text;

import org.jspecify.annotations.NullMarked;
