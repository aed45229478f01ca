// SPDX-License-Identifier: Apache-2.0
/// Selects the parser for a schema's format.
@NullMarked
package dev.weir.schema.parser;

import org.jspecify.annotations.NullMarked;
