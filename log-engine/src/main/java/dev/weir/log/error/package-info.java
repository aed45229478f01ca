// SPDX-License-Identifier: Apache-2.0
/// The exception that reports storage failures. The whole module uses this package, so it must not
/// depend on any other package of the module.
@NullMarked
package dev.weir.log.error;

import org.jspecify.annotations.NullMarked;
