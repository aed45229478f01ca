// SPDX-License-Identifier: Apache-2.0
/// The command `weir quarantine`, which lists, exports, restores and discards records that nodes
/// keep but do not serve.
@NullMarked
package dev.weir.cli.quarantine;

import org.jspecify.annotations.NullMarked;
