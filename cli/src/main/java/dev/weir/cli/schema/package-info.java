// SPDX-License-Identifier: Apache-2.0
/// The `weir schema` commands.
@NullMarked
package dev.weir.cli.schema;

import org.jspecify.annotations.NullMarked;
