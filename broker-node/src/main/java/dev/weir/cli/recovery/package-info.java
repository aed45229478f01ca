// SPDX-License-Identifier: Apache-2.0
/// The commands `weir recover-quorum` and `weir discard-history`, which change the files of a
/// stopped node after the metadata quorum is lost or its logs have diverged.
@NullMarked
package dev.weir.cli.recovery;

import org.jspecify.annotations.NullMarked;
