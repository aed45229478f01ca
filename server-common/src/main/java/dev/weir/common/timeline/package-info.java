// SPDX-License-Identifier: Apache-2.0
/// Identifies and compares histories of the cluster's metadata, which can diverge when a lost
/// metadata quorum is recovered.
@NullMarked
package dev.weir.common.timeline;

import org.jspecify.annotations.NullMarked;
