// SPDX-License-Identifier: Apache-2.0
/// The values that describe a produced batch, its conditions and its outcome.
@NullMarked
package dev.weir.replica.core.produce;

import org.jspecify.annotations.NullMarked;
