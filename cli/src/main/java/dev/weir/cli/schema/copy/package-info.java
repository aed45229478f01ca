// SPDX-License-Identifier: Apache-2.0
/// Copies the contents of a schema registry with their ids, for imports, migrations and backups.
@NullMarked
package dev.weir.cli.schema.copy;

import org.jspecify.annotations.NullMarked;
