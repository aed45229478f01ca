// SPDX-License-Identifier: Apache-2.0
/// Contains [PauseDetector], which measures pauses of this process, such as those for garbage
/// collection, so that timeouts can exclude them (ADR 0028). The calculations are in the subpackage
/// `core`.
@NullMarked
package dev.weir.metadata.timing;

import org.jspecify.annotations.NullMarked;
