// SPDX-License-Identifier: Apache-2.0
/// Defines the feature levels, which keep a cluster from using a new format or feature until all of
/// its nodes have been upgraded.
@NullMarked
package dev.weir.common.feature;

import org.jspecify.annotations.NullMarked;
